/**
 * Files of this package that the program starts or reads. Paths are relative to the parent of this module's folder,
 * which is the root of the package for the sources (in cli/) as well as for the bundle (in program/).
 */
import { fileURLToPath } from 'node:url';

const fromRoot = (path: string): URL => new URL(`../${path}`, import.meta.url);

/** The script that the shell runs as `quorate`. */
export const LAUNCHER = fileURLToPath(fromRoot('cli/quorate.js'));

/** The EPCIS documents of the demo. */
export const DEMO_EVENTS = fromRoot('app/demo/events/');

/** A folder of a module that is shipped as it is. */
export const moduleFolder = (path: string): string => fileURLToPath(fromRoot(`modules/${path}`));

/** These exist only in a checkout. */
export const SIMULATOR = fromRoot('test/simulation/simulator.ts');
export const BENCHES = fromRoot('test/bench/suite.ts');
