/**
 * Adds to the recording the histories that it lacks. Those that it has stay as they are, so a changed story needs
 * another name, and a new version of the rules an entry in the lists below.
 *
 *     node test/rules/recall/record.ts
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import { Author } from './author.ts';
import { type History, RECORDING } from './history.ts';
import { LONG_STORIES, randomStory, STORIES, type Story } from './stories.ts';

const histories: History[] = existsSync(RECORDING)
  ? JSON.parse(brotliDecompressSync(readFileSync(RECORDING)).toString())
  : [];

/** Tells a story under the first version, and asks its last questions again after each upgrade. */
function add(name: string, story: Story, first: number, ...upgrades: number[]): void {
  if (histories.some(each => each.name === name && each.rulesVersion === first)) return;
  const author = new Author(name, first);
  story(author);
  const { steps } = author.history;
  const last = steps.slice(steps.findLastIndex(step => !('id' in step)) + 1).filter(step => 'id' in step);
  for (const version of upgrades) {
    author.upgrade(version);
    if (first < 7 && version === 7) {
      author.ask([last[0]!.id], [null]);
      author.index();
    }
    for (const { id, member } of last) author.ask([id], [member]);
  }
  histories.push(author.history);
}

for (const [name, story] of Object.entries(STORIES)) {
  add(name, story, 6, 7);
  add(name, story, 7, 8);
}
for (const [name, story] of Object.entries(LONG_STORIES)) add(name, story, 7, 8);
for (let seed = 0; seed < 16; seed++) add(`seed ${seed}`, randomStory(seed), 7);
for (let seed = 16; seed < 20; seed++) add(`seed ${seed}`, randomStory(seed), 8);
for (let seed = 20; seed < 22; seed++) add(`seed ${seed}`, randomStory(seed), 6, 7, 8);
writeFileSync(RECORDING, brotliCompressSync(JSON.stringify(histories)));
