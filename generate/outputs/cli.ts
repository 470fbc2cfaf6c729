import { type Command, Help } from 'commander';
import { createProgram } from '../../app/main.ts';
import type { GeneratedFiles } from '../main.ts';
import { code, page, table } from '../markdown.ts';

const SOURCE = 'the definitions of the commands';

const program = await createProgram();

export function files(): GeneratedFiles {
  const pages = program.commands.map(command => [
    `docs/reference/cli/${command.name()}.md`,
    page(`quorate ${command.name()}`, SOURCE, [
      ...sections(command),
      'Every command also takes [the global options](../cli.md#global-options).',
    ]),
  ]);
  return { 'docs/reference/cli.md': indexPage(program), ...Object.fromEntries(pages) };
}

const indexPage = (program: Command): string =>
  page('Commands', SOURCE, [
    'What `--help` says about each command. [The command line](../cli.md) explains what they share.',
    table(
      ['command', 'purpose'],
      program.commands.map(command => [`[${command.name()}](cli/${command.name()}.md)`, prose(command.description())]),
    ),
    '## Global options',
    optionTable(program),
  ]);

/** The blocks about a command, and a section for each command in it. */
function sections(command: Command): string[] {
  const description = `${prose(command.description()).replace(/^./, first => first.toUpperCase())}.`;
  if (command.commands.length > 0)
    return [description, ...command.commands.flatMap(inner => [`## ${nameOf(inner)}`, ...sections(inner)])];
  return [description, code(new Help().commandUsage(command)), optionTable(command), ...addedText(command)];
}

const nameOf = (command: Command): string =>
  command.parent?.parent ? `${nameOf(command.parent)} ${command.name()}` : command.name();

function optionTable(command: Command): string {
  const help = command.createHelp();
  const options = help.visibleOptions(command).filter(({ long }) => long !== '--help');
  return table(
    ['option', 'meaning'],
    [
      ...help.visibleArguments(command).map(argument => [code(argument.name()), prose(argument.description)]),
      ...options.map(option => [code(option.flags), prose(help.optionDescription(option))]),
    ],
  );
}

/** The paragraphs and examples that follow the options in --help. */
function addedText(command: Command): string[] {
  const parts: string[] = [];
  // Commander has no other way to read them. Leaving out its own part leaves out all that depends on the terminal.
  command.helpInformation = () => '';
  command.configureOutput({ writeOut: part => parts.push(part) }).outputHelp();
  return parts
    .join('')
    .trim()
    .split(/\n{2,}/)
    .map(block => {
      const [first, ...lines] = block.split('\n');
      return first === 'Example:' ? ['```sh', ...lines.map(line => line.trim()), '```'].join('\n') : prose(block);
    });
}

/** Help is plain text: marks its options as code, and escapes what Markdown would read as markup. */
const prose = (text: string): string =>
  text.replace(/(?<![\w-])--[a-z][a-z-]*|[<*`]/g, found => (found.length > 1 ? code(found) : `\\${found}`));
