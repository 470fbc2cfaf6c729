/** What docker/Dockerfile says about the image. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDockerfile } from '../container-files.ts';

const read = (path: string): string => readFileSync(join(import.meta.dirname, '../../..', path), 'utf8');
const { instructions } = parseDockerfile(read('docker/Dockerfile')).at(-1)!;
const textsOf = (name: string): string[] => instructions.filter(each => each.name === name).map(each => each.text);

export const IMAGE = {
  version: JSON.parse(read('package.json')).version as string,
  user: Number(textsOf('USER')[0]),
  ports: textsOf('EXPOSE')[0]!.split(' ').map(Number),
  workingDirectory: textsOf('WORKDIR')[0]!,
  env: Object.fromEntries(textsOf('ENV').map(text => text.split('='))) as Readonly<Record<string, string>>,
};
