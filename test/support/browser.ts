import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';
import { needs } from './needs.ts';

const CHROMIUM = '/usr/bin/chromium';

export const BROWSER = needs('Chromium', existsSync(CHROMIUM));

export const launchBrowser = (): Promise<Browser> =>
  chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox'] });
