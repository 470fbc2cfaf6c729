import type { Command } from 'commander';
import { contextOf, printable, readBytes, writeOutputFile } from '../../../../cli/module.ts';
import { indentedJson } from '../../../../client/text/indented-json.ts';
import { convertXml } from '../../capture/documents/epcis-xml.ts';

export function registerConvert(supply: Command): void {
  supply
    .command('convert <file>')
    .description('convert an EPCIS document in XML to EPCIS 2.0 JSON-LD, as capture does')
    .option('--out <file>', 'the file to write (default: stdout)')
    .addHelpText('after', '\nExample:\n  quorate supply convert shipment.xml --out shipment.jsonld')
    .action((file: string, { out }: { out?: string }, command: Command) => {
      const { output } = contextOf(command);
      const { document, events, notices } = convertXml(readBytes(file));
      const text = indentedJson(document);
      for (const notice of notices) output.note(printable(`note: ${notice}`));
      if (out === undefined) return output.answerJson(text);
      writeOutputFile(out, `${text}\n`);
      output.answer({ file: out, events, notices }, () => `${out}, ${events} ${events === 1 ? 'event' : 'events'}`);
    });
}
