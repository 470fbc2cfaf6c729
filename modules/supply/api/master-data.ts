import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import {
  encodeCursor,
  findMember,
  type Method,
  memberIdText,
  memberText,
  method,
  PAGE_ITEMS_MAX,
  pageObject,
  pageParams,
} from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import {
  named,
  note,
  nullable,
  showing,
  text,
  textLike,
  timeText,
  transactionIdText,
  type ValueOf,
} from '../../../server/schemas.ts';
import { attributeText, type MemberDescription, masterDataOf, nameOf, namesIn } from '../queries/master-data/lookup.ts';
import { findByName } from '../queries/master-data/names.ts';
import { parentsOf } from '../queries/master-data/parents.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { parsePlace } from './event-filters.ts';
import { epcText, idText } from './schemas.ts';
import { chargeFor, LIST_COST } from './things.ts';
import { WALK_COST } from './walk-pager.ts';

const vocabularies = note(
  'What kind of id it is, as EPCIS says it.',
  v.array(textLike('urn:epcglobal:epcis:vtype:EPCClass')),
);
const isClaim = note('Whether the member does not own the id. Anybody can claim any name.', v.boolean());

const descriptionObject = named(
  'Description',
  'What one member says about an id.',
  v.object({
    member: memberText,
    name: nullable(textLike('Apples')),
    vocabularies,
    attributes: v.array(
      v.object({
        id: textLike('urn:epcglobal:cbv:mda:name'),
        value: note('A text as it is, and any other value as JSON.', textLike('Apples')),
      }),
    ),
    children: note('What is within it, such as the rooms of a site.', showing([], v.array(idText))),
    recordTime: note('When it last changed.', timeText),
    transaction: transactionIdText,
  }),
);

const masterDataObject = named(
  'MasterData',
  'The names and attributes of a product, place, party or other id.',
  v.object({
    id: note('In canonical form; as it was given if it is not valid.', idText),
    name: note(
      'The name to show: that of the id, or else of its product or site. A name by the owner comes before claims.',
      nullable(
        v.object({ text: textLike('Apples'), of: note('The id that has it.', idText), member: memberText, isClaim }),
      ),
    ),
    owner: note('The member that has the GS1 prefix of the id.', nullable(memberText)),
    record: note("The owner's description of exactly this id.", nullable(descriptionObject)),
    claims: note('Those of up to eight other members.', showing([], v.array(descriptionObject))),
  }),
);

const matchObject = named(
  'NameMatch',
  'An id whose name was found.',
  v.object({ id: idText, name: textLike('Apples'), member: memberText, isClaim, vocabularies }),
);

const present = (described: MemberDescription): ValueOf<typeof descriptionObject> => ({
  ...described,
  name: namesIn(described)[0] ?? null,
  attributes: described.attributes.map(attribute => ({ id: attribute.id, value: attributeText(attribute) })),
  recordTime: formatTimestamp(described.recordTime),
});

/** Members choose the size of descriptions: 500 ids could have 140 MB. */
const ANSWER_LENGTH_MAX = 4 * 1024 * 1024;
const idList = v.pipe(v.array(epcText), v.maxLength(PAGE_ITEMS_MAX), v.description('a list of at most 500 ids'));

function getMasterData(reader: Reader): Method {
  return method({
    name: 'supply_getMasterData',
    summary: 'Returns the names and attributes of up to 500 ids, in the order of `ids`.',
    notes: ['With `namesOnly`, `record` is null and `claims` is empty, and the answer is never too large.'],
    cost: LIST_COST,
    params: {
      ids: idList,
      namesOnly: v.optional(v.boolean()),
    },
    result: v.array(masterDataObject),
    errors: ['RATE_LIMITED', 'RESPONSE_TOO_LARGE'],
    work: 'call',
    *handler({ ids, namesOnly }, context) {
      const limited = chargeFor(ids, context);
      if (limited) return err(limited);
      const answers: ValueOf<typeof masterDataObject>[] = [];
      let length = 0;
      for (const given of ids) {
        const parsed = parsePlace(given, 'ids');
        if (!parsed.ok) {
          answers.push({ id: given, name: null, owner: null, record: null, claims: [] });
          continue;
        }
        const id = parsed.value;
        const { owner, record, claims } = masterDataOf(reader, id);
        const described = namesOnly
          ? { record: null, claims: [] }
          : { record: record && present(record), claims: claims.map(present) };
        length += JSON.stringify(described).length;
        if (length > ANSWER_LENGTH_MAX)
          return err(
            fault('RESPONSE_TOO_LARGE', 'these ids have too much master data for one answer', {
              hint: 'ask for fewer ids, or with namesOnly',
            }),
          );
        answers.push({ id, name: nameOf(reader, id), owner, ...described });
        yield;
      }
      return ok(answers);
    },
  });
}

function getParents(reader: Reader): Method {
  return method({
    name: 'supply_getParents',
    summary: 'Returns for each of up to 500 ids what it is directly within, according to the master data of a member.',
    cost: LIST_COST,
    example: { member: 'org0', ids: ['urn:epc:id:sgln:4012345.00025.0'] },
    params: { member: memberIdText, ids: idList },
    result: v.array(v.array(idText)),
    errors: ['NOT_FOUND', 'RATE_LIMITED'],
    work: 'call',
    *handler({ member, ids }, context) {
      const found = findMember(reader, member);
      if (!found.ok) return found;
      const limited = chargeFor(ids, context);
      if (limited) return err(limited);
      const answers: (readonly string[])[] = [];
      for (const given of ids) {
        const id = parsePlace(given, 'ids');
        answers.push(id.ok ? parentsOf(reader, id.value, found.value) : []);
        yield;
      }
      return ok(answers);
    },
  });
}

function searchNames(reader: Reader): Method {
  return method({
    name: 'supply_findByName',
    summary:
      'Finds products, places and parties by the words of their names, or the beginnings of these, whatever their ' +
      'case and accents. An id is listed once for each member that calls it so. A page can be short or empty ' +
      'without being the last.',
    cost: String(WALK_COST),
    example: { name: 'apples' },
    params: { name: text('words of 1 to 200 characters', /^.{1,200}$/su), ...pageParams },
    result: pageObject(matchObject),
    errors: ['RATE_LIMITED'],
    work: 'call',
    *handler({ name, limit, cursor = null }, context) {
      const limited = context.charge(WALK_COST - 1);
      if (limited) return err(limited);
      const { items, next } = yield* findByName(reader, name, cursor, limit);
      return ok({ items, next: next && encodeCursor(next) });
    },
  });
}

export const masterDataMethods = (reader: Reader): Method[] => [
  getMasterData(reader),
  getParents(reader),
  searchNames(reader),
];
