/** Problems, capture jobs and collections in XML. */
import type { RequestProblem } from '../http/answer.ts';
import type { CaptureJob } from '../job-records.ts';
import { type Attributes, DECLARATION, EPCIS_NAMESPACE, element, textElements } from './markup.ts';

const root = (name: string, content: string, attributes: Attributes = []): string =>
  DECLARATION + element(`epcis:${name}`, content, [['xmlns:epcis', EPCIS_NAMESPACE], ...attributes]);

export const problemXml = (problem: RequestProblem): string => root('EPCISException', textElements(problem));

export const jobXml = ({ captureID, running, success, errors, warnings = [], ...others }: CaptureJob): string =>
  root(
    'EPCISCaptureJob',
    textElements(others) +
      warnings.map(warning => textElements({ warning })).join('') +
      element('errors', errors.map(error => element('epcis:EPCISException', textElements(error))).join('')),
    Object.entries({ captureID, running: String(running), success: String(success) }),
  );

export const collectionXml = (members: readonly string[]): string =>
  root('Collection', members.map(member => textElements({ member })).join(''));
