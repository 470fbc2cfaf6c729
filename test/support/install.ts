/** Before the long tests: installs the packages of Debian that several of them need. Elsewhere they say what they lack. */
import { existsSync } from 'node:fs';
import { debianPackages } from './outside-programs.ts';

export async function setup(): Promise<void> {
  if (process.getuid?.() === 0 && existsSync('/etc/debian_version'))
    await debianPackages('chromium', 'postgresql', 'procps', 'prometheus', 'libreoffice-calc-nogui');
}
