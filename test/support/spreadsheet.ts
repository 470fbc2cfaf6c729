/** Reads workbooks as strictly as LibreOffice does: the directory of the archive must agree with its local headers. */
import { Uint8ArrayReader, Uint8ArrayWriter, ZipReader } from '@zip.js/zip.js';
import { readXlsx } from 'hucre/xlsx';

export async function cellsIn(file: Uint8Array): Promise<unknown[][]> {
  const archive = new ZipReader(new Uint8ArrayReader(file), {
    strictness: 'strict',
    checkSignature: true,
    useWebWorkers: false,
  });
  for (const entry of await archive.getEntries()) if (!entry.directory) await entry.getData(new Uint8ArrayWriter());
  return (await readXlsx(file)).sheets.flatMap(sheet => sheet.rows);
}

/** The rows by the names of their columns, as text. Empty cells are left out. */
export async function rowsIn(file: Uint8Array): Promise<Record<string, string>[]> {
  const [names, ...rows] = await cellsIn(file);
  return rows.map(row =>
    Object.fromEntries(row.flatMap((cell, i) => (cell === null || cell === '' ? [] : [[names![i], String(cell)]]))),
  );
}
