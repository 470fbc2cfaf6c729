/** Hints, help texts, comments and alerts name pages of the manual, and sections of them. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

const ROOT = join(import.meta.dirname, '../..');
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');

const PATTERNS = ['*.ts', '*.js', 'docker', 'docs/operations', ':!test'];
const sources = String(execFileSync('git', ['ls-files', '-co', '--exclude-standard', '--', ...PATTERNS], { cwd: ROOT }))
  .split('\n')
  .filter(path => path !== '' && existsSync(join(ROOT, path)));

/** `"Title" in PAGE`, `PAGE, "Title"`, `PAGE#anchor`, or the page alone. */
const MENTION = /(?:"([^"\n]+)" in )?\b((?:docs|modules)\/[\w/-]+\.md)(?:#([\w-]+))?(?:[,:] "([^"\n]+)")?/g;

/** Joins the lines of a comment and the parts of a text, and unescapes quotes. */
const unwrapped = (source: string): string =>
  source
    .replace(/\n\s*(\*|\/\/|#) /g, ' ')
    .replace(/['`] \+\n\s*['`]/g, '')
    .replaceAll('\\"', '"');

const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^a-z0-9 _-]/g, '')
    .replaceAll(' ', '-');

const headingsOf = (page: string): string[] =>
  [...read(page).matchAll(/^#+ (.+)$/gm)].map(([, title]) => anchorOf(title!));

/** The sections of other pages that a page links to by their titles, as the index of a topic does. */
const indexedBy = (page: string): string[] =>
  [...read(page).matchAll(/\[([^\]]+)\]\(([\w./-]+\.md)[#)]/g)]
    .filter(([, title, target]) => headingsOf(join(dirname(page), target!)).includes(anchorOf(title!)))
    .map(([, title]) => anchorOf(title!));

/** A reader can follow an index to a title, but an anchor has to be on the page itself. */
function exists(page: string, anchor: string | undefined, titles: readonly string[]): boolean {
  if (!existsSync(join(ROOT, page))) return false;
  const headings = headingsOf(page);
  if (anchor !== undefined && !headings.includes(anchor)) return false;
  return titles.map(anchorOf).every(title => headings.includes(title) || indexedBy(page).includes(title));
}

test('every page and section that a source or a file of docker/ names exists', () => {
  const mentions = sources.flatMap(path =>
    [...unwrapped(read(path)).matchAll(MENTION)].map(([text, before, page, anchor, after]) => ({
      text: `${path}: ${text}`,
      found: exists(
        page!,
        anchor,
        [before, after].filter(title => title !== undefined),
      ),
    })),
  );
  expect(mentions.length).toBeGreaterThan(0);
  expect(mentions.filter(({ found }) => !found).map(({ text }) => text)).toEqual([]);
});
