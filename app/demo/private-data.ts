/** A price that only the press and the cannery can read, and an inspection that both fill in offline. */
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { fromUtf8 } from '../../ledger/types/bytes.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import { collectionClient } from '../../modules/collections/client/collection.ts';
import { create } from '../../modules/collections/rules/membership.ts';
import { agreementAt } from './agreement.ts';
import type { DemoNetwork } from './network.ts';
import { nodeOf } from './participants.ts';

const COLLECTION = 'press-cannery';
const MEMBERS = ['cannery', 'press'] as MemberId[];

export interface PrivateData {
  /** As the cannery reads it. */
  readonly price: string;
  /** Why Mercato cannot read it, even at the cannery's node. */
  readonly refusal: string;
  /** As each of the two has it afterwards. */
  readonly inspections: readonly Readonly<Record<string, unknown>>[];
}

export async function sharePrivately(network: DemoNetwork): Promise<PrivateData> {
  const { rpcOf, wallets, nodes, signal } = network;
  const creation = operationOf(create, { name: COLLECTION, members: MEMBERS, writeQuorum: 'all', readQuorum: 'one' });
  const { height } = unwrap(await sendTransaction(rpcOf('press'), wallets.get('press')!, [creation], { signal }));
  await agreementAt(height, network);
  const clientOf = (member: string, at = member) =>
    collectionClient(COLLECTION, wallets.get(member)!, { urls: [nodes[nodeOf(at)]!.rpcUrl] });
  const press = clientOf('press');
  const cannery = clientOf('cannery');

  unwrap(await press.put('price/juice', '0.85 QRT a litre'));
  const price = fromUtf8(unwrap(await cannery.get('price/juice')).versions[0]!.value)!;
  const peeked = await clientOf('grocer', 'cannery').get('price/juice');

  const { openDocument } = await import('../../modules/collections/client/document.ts');
  const driver = await openDocument('inspection/J-32');
  const inspector = await openDocument('inspection/J-32');
  driver.change(content => Object.assign(content, { seal: 'intact' }));
  inspector.change(content => Object.assign(content, { temperature: '4 °C' }));
  unwrap(await driver.sync(press));
  unwrap(await inspector.sync(cannery));
  unwrap(await driver.sync(press));
  const inspections = [driver, inspector].map(document => ({ ...document.content() }));
  return { price, refusal: peeked.ok ? 'none' : peeked.error.code, inspections };
}
