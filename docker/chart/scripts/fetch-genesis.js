// Runs before an export to SQL, and gives it the genesis of its node. That may be too large for a ConfigMap.
import { writeFile } from 'node:fs/promises';

const url = new URL('genesis.json', process.env.QUORATE_RPC);
const response = await fetch(url, { headers: { authorization: `Bearer ${process.env.QUORATE_AUTH_TOKEN.trim()}` } });
if (!response.ok) throw new Error(`${url} answers ${response.status}: check the token in the Secret of this export`);
await writeFile('/etc/quorate/genesis/genesis.json', response.body);
