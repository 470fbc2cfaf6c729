import { ledgerModule } from '../../module/module.ts';
import { activateScheduled } from './activation.ts';
import { activeSet, setHistory } from './active-set.ts';
import { declareReady } from './declare-ready.ts';
import { activeModules, moduleVersions, scheduledModules } from './module-change.ts';
import { parameters } from './parameters.ts';
import { changedAt, openProposals, proposals, unchecked } from './proposal.ts';
import { propose } from './propose.ts';
import { proposeEngine } from './propose-engine.ts';
import { proposeEther } from './propose-ether.ts';
import { proposeModule } from './propose-module.ts';
import { proposeParameters } from './propose-parameters.ts';
import { proposeReplacement } from './propose-replacement.ts';
import { proposeUnchecked } from './propose-unchecked.ts';
import { readiness } from './readiness.ts';
import { adopted, genesisRules } from './rules.ts';
import { succeed } from './succeed.ts';
import { vote } from './vote.ts';
import { epochs, schedule, votedValues } from './voted.ts';
import { withdraw } from './withdraw.ts';

/** Votes of the current validators on the validator set, on who administers the network, and on how it runs. */
export const validators = ledgerModule({
  name: 'validators',
  uses: ['members', 'tokens', 'staking'],
  operations: [
    propose,
    proposeReplacement,
    proposeEther,
    proposeParameters,
    proposeEngine,
    proposeModule,
    proposeUnchecked,
    vote,
    declareReady,
    withdraw,
    succeed,
  ],
  openBlock: context => ({ add() {}, close: () => activateScheduled(context) }),
  state: {
    'validators/set': {
      entry: activeSet,
      text: 'The validators by key, and the height of the block that last changed them.',
    },
    'validators/since/<height>': { entry: setHistory, text: 'Every validator set that ever existed, kept for proofs.' },
    'validators/proposal/<transaction id>': { entry: proposals, text: 'A proposal, with the members in favour.' },
    'validators/open/<member>': { entry: openProposals, text: 'The ids of the proposals of a member.' },
    'validators/unchecked/<transaction id>': {
      entry: unchecked,
      text: 'True for a proposal that `validators.proposeUnchecked` has made.',
    },
    'validators/readiness': {
      entry: readiness,
      text: 'For each change that has passed its vote and waits, the validators that have declared that they are ready.',
    },
    'validators/changed/<target>': {
      entry: changedAt,
      text:
        "The height at which a vote last changed the target: a validator's `<public key>`, whether the account at " +
        'an `<address>` administers the network, the rules to a `<version>`, `ether/<symbol>`, `module/<name>`, ' +
        '`network/engine` or `network/<parameter>`. For `network/readiness`, the height of the last change that ' +
        'validators had to be ready for. For a `<member>`, ' +
        'the height at which an account of another member last changed who represents it.',
    },
    'validators/genesisRules': {
      entry: genesisRules,
      text: 'The version of the rules that genesis names, if that is 7 or later. Only genesis writes it.',
    },
    'validators/parameters': {
      entry: parameters,
      text:
        'The ether of contracts, the size of their code, their number of block 0, and the gas of a transaction. ' +
        'Absent while they are none, 24,576, 0 and 16,777,216, unless a vote has set them.',
    },
    'validators/values': {
      entry: votedValues,
      text: 'The values in force that votes have set instead of those of genesis, except the ones for contracts.',
    },
    'validators/schedule': {
      entry: schedule,
      text: 'The values that are decided, by the height from which they apply.',
    },
    'validators/epochs': {
      entry: epochs,
      text: 'Each engine that a vote has chosen, with the height of the last block of the engine before it.',
    },
    'validators/modules': { entry: activeModules, text: 'The installed modules that the next block runs, by name.' },
    'validators/scheduledModules': {
      entry: scheduledModules,
      text: 'The versions of installed modules that are decided, and wait for their heights and the validators.',
    },
    'validators/module/<name>': {
      entry: moduleVersions,
      text: 'Every version of an installed module that has come into force, the oldest first.',
    },
    'validators/rules': {
      entry: adopted,
      text: 'The version of the rules. Absent for version 1. Genesis writes it, too.',
    },
  },
  events: {
    'validators.changed': { proposal: 'hash', change: 'text', concerns: 'text' },
    'validators.lapsed': { proposal: 'hash', code: 'text' },
    'validators.leftOut': { validator: 'publicKey', name: 'text' },
    'validators.passed': { proposal: 'hash', change: 'text', concerns: 'text' },
    'validators.proposed': { proposal: 'hash', change: 'text', concerns: 'text' },
    'validators.ready': { validator: 'publicKey', subject: 'text' },
    'validators.scheduled': { from: 'height' },
    'validators.voted': { proposal: 'hash', member: 'member', inFavour: 'number', needed: 'number' },
    'validators.voteWithdrawn': { proposal: 'hash', member: 'member' },
    'validators.withdrawn': { proposal: 'hash', member: 'member' },
  },
  refusals: {
    UNKNOWN_PROPOSAL: {
      text: 'the proposal was already decided, had expired, or what it concerns was changed since',
      concerns: 'the id of the proposal',
    },
    ALREADY_PROPOSED: { text: 'the member has already proposed the same', concerns: 'the id of the open proposal' },
    NOTHING_TO_CHANGE: {
      text: 'there was nothing to change',
      concerns: "the validator's key, the address of the account, the engine or the module; nothing for parameters",
    },
    NOT_NEXT_VERSION: {
      text: "the ledger's rules change one version at a time, and never back",
      concerns: 'the next version of the rules',
    },
    ETHER_CHOSEN: { text: 'the network has an ether already, and keeps it', concerns: 'the symbol of that token' },
    UNKNOWN_PARAMETER: { text: 'there is no such parameter', concerns: 'its name' },
    PARAMETER_FIXED: { text: 'the parameter keeps the value that genesis gave it', concerns: 'its name' },
    PARAMETER_OUT_OF_RANGE: {
      text: 'the value is outside the range in which the network is sure to keep running',
      concerns: '`⟨name⟩ from ⟨least⟩ to ⟨most⟩`, or `⟨name⟩ from ⟨least⟩ on` if it can only be raised',
    },
    PARAMETERS_CONFLICT: {
      text: 'two values would not fit together, now or after a change that is scheduled; propose both at once',
      concerns: '`⟨name⟩ needs ⟨name⟩ of at least ⟨value⟩`',
    },
    SCHEDULE_FULL: {
      text: 'the maximum number of changes wait for their heights; name one of those heights, or none',
      concerns: 'the maximum number',
    },
    ENGINE_FIXED: { text: 'a network can move only among raft, paxos and pbft', concerns: 'the engine in force' },
    TOO_MANY_EPOCHS: { text: 'the engine was changed the maximum number of times', concerns: 'the maximum number' },
    TOO_MANY_MODULES: {
      text: 'the network has the maximum number of installed modules, or of versions of this one',
      concerns: 'the maximum number',
    },
    ALREADY_VOTED: { text: 'the member had already voted', concerns: "the sender's member" },
    NOT_VOTED: { text: 'the member has not voted for the proposal', concerns: "the sender's member" },
    ALREADY_CHANGED: { text: 'the validators had already changed in this block', concerns: 'the height of this block' },
    NO_VOTING_POWER: { text: 'the member has no validator, and so no vote', concerns: "the sender's member" },
    TOO_MANY_PROPOSALS: {
      text: 'the member has the maximum number of open proposals',
      concerns: "the sender's member",
    },
    TOO_MANY_AWAITED: {
      text: 'the maximum number of proposals have passed, and wait for the validators to be ready',
      concerns: 'the maximum number',
    },
    MOVES_TOO_MUCH_POWER: {
      text: 'a third of the voting power or more would change at once',
      concerns: 'the power that comes or goes; with staking the power that the validator would have',
    },
    TOO_MUCH_POWER: {
      text: 'the total voting power would exceed the maximum',
      concerns: 'the total power that would result',
    },
    UNKNOWN_VALIDATOR: {
      text: 'there is no such validator',
      concerns: "the validator's key; the first if there are several",
    },
    VALIDATOR_EXISTS: { text: 'it is already a validator', concerns: "the validator's key" },
    NO_SUCCESSION: {
      text: 'the members have not agreed to leave the network to these validators',
      concerns: 'the height of this block',
    },
    QUORUM_LEFT: {
      text: 'the remaining validators have a quorum, and can vote the others out',
      concerns: 'how many validators stay',
    },
    LAST_VALIDATOR: { text: 'the network would have no validator left', concerns: "the validator's key" },
    TOO_MANY_VALIDATORS: { text: 'the network has the maximum number of validators', concerns: 'the maximum number' },
    NO_OWN_BOND: {
      text: "an account of the validator's own member has to stake on it first",
      concerns: "the validator's key",
    },
    VALIDATOR_CLOSED: {
      text:
        'the validator was slashed, voted out, left out or given up, and can get no more voting power: it can be ' +
        'declared again with a new key',
      concerns: "the validator's key",
    },
  },
});
