/** What the state keeps of the votes on the network's parameters and on its engine. */

import { entry } from '../../module/entry.ts';
import { compareText } from '../../types/bytes.ts';
import { ascending, type Codec, list, struct, text, uint } from '../../types/codec.ts';
import { epoch } from '../../types/epoch.ts';
import { type Height, height } from '../../types/ids.ts';

export interface ParameterValue {
  /** Such as `limits.blockBytesMax`. */
  readonly name: string;
  readonly value: number;
}

const VALUES_MAX = 32;

export const parameterValues: Codec<readonly ParameterValue[]> = ascending(
  struct<ParameterValue>({ name: text(40), value: uint() }),
  VALUES_MAX,
  (a, b) => compareText(a.name, b.name),
);

/** Returns both lists in one, with the `later` value of a parameter that is in both. */
export const mergeValues = (earlier: readonly ParameterValue[], later: readonly ParameterValue[]): ParameterValue[] =>
  [...new Map([...earlier, ...later].map(each => [each.name, each])).values()].sort((a, b) =>
    compareText(a.name, b.name),
  );

/** The values in force that votes have set. */
export const votedValues = entry(parameterValues, () => 'validators/values');

export interface ScheduledValues {
  /** The first height that has them. */
  readonly from: Height;
  readonly values: readonly ParameterValue[];
}

/** Changes that wait for their heights. One for the next height is always possible besides. */
export const SCHEDULED_MAX = 8;

export const schedule = entry(
  ascending(
    struct<ScheduledValues>({ from: height, values: parameterValues }),
    SCHEDULED_MAX + 1,
    (a, b) => a.from - b.from,
  ),
  () => 'validators/schedule',
);

/** Every proof has to lead through each earlier change of the engine. */
export const EPOCHS_MAX = 100;

export const epochs = entry(list(epoch, EPOCHS_MAX), () => 'validators/epochs');
