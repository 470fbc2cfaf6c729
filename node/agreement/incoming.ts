/** Checks votes and proposed blocks from other nodes before the engine gets them: encoding, size and signatures. */

import type { Event } from '../../consensus/core.ts';
import { isValidator } from '../../consensus/state.ts';
import type { Chain } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import { memberOfNode } from '../../ledger/sender-cache.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import { compactBlock } from '../../ledger/types/compact-block.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { Height, PublicKey } from '../../ledger/types/ids.ts';
import { type IdentifiedTransaction, LEAF_BYTES } from '../../ledger/types/transaction.ts';
import { DEFERRED_HEIGHTS_MAX, UNSOLICITED_HEIGHTS_MAX } from '../limits.ts';
import type { Peer } from '../network/ports.ts';
import type { Verdict } from '../network/transport.ts';
import type { Verifier } from '../signatures/verifier.ts';
import type { CompactBlocks } from './compact-blocks.ts';
import type { Envelopes } from './envelope.ts';
import type { BlockSender, HeldBlocks } from './held-blocks.ts';
import { createMessageVerifier } from './message-verifier.ts';

/** How long the votes and transactions of a block may arrive after the next block, before block sync begins. */
export const PARENT_WAIT_MS = 250;

export interface IncomingPorts<M> {
  readonly envelopes: Envelopes<M>;
  readonly verifier: Verifier;
  readonly held: HeldBlocks;
  readonly compacts: CompactBlocks;
  readonly chain: Chain;
  post(event: Event<M>): void;
  /** A peer seems to be at this height. */
  claimHeight(peer: PublicKey, height: Height): void;
  /** A peer has sent a block that it proposes itself. */
  proposed(peer: PublicKey, header: Header): void;
}

/** `peer` if the peer itself has published a message, `anyone` if it may have relayed it. */
export type Publisher = 'peer' | 'anyone';

export interface Incoming {
  /** Handles a consensus message. All nodes of a member share its quotas of signature verifications. */
  receiveVote(bytes: Bytes, peer: PublicKey, publisher: Publisher): Promise<Verdict>;
  /** Handles a compact block. */
  receiveBlock(bytes: Bytes, from: Peer, publisher: Publisher): Verdict;
  /** New transactions have arrived, which may complete blocks. */
  transactionsArrived(transactions: readonly IdentifiedTransaction[]): void;
}

export function createIncoming<M>(ports: IncomingPorts<M>): Incoming {
  const { envelopes, held, compacts, chain, post } = ports;
  const verifyMessage = createMessageVerifier(ports.verifier);

  /**
   * The verifier keeps the jobs of a caller in order, and an honest peer relays whatever is valid. So its own votes
   * must not share a caller with what it relays, nor relayed votes with costly attachments. The signer is not part of
   * the caller: it is not verified yet, so a peer could name every validator and get a share for each.
   */
  function callerOf(peer: PublicKey, publisher: Publisher, hasAttachments: boolean): string {
    const member = memberOfNode(chain.final.senders, chain.final.tree, peer);
    if (publisher === 'peer') return member;
    return `${hasAttachments ? 'gossiped attachments' : 'gossiped votes'} of ${member}`;
  }

  /**
   * A member can register many nodes, in any role, so these share one quota. Only a node that has proved to act for a
   * current validator has another, which that validator's proposals need.
   */
  function senderOf({ key, hello: { validator } }: Peer): BlockSender {
    if (validator && isValidator(chain.head, validator.key)) return validator.key;
    return memberOfNode(chain.final.senders, chain.final.tree, key);
  }

  function offer(block: IdentifiedBlock, from: BlockSender): void {
    if (held.offer(block, from)) post({ type: 'block', id: block.id, header: block.header });
  }

  /** If only the parent is missing and it is on its way, block sync waits a little: it would fetch a second copy. */
  function claimParent(peer: PublicKey, { height, parent }: Header): void {
    const claim = (): void => {
      if (height > chain.head.header.height + 1) ports.claimHeight(peer, height - 1);
    };
    const isOnItsWay = height === chain.head.header.height + 2 && (held.isWanted(parent) || held.get(parent) !== null);
    if (isOnItsWay) setTimeout(claim, PARENT_WAIT_MS).unref();
    else claim();
  }

  return {
    async receiveVote(bytes, peer, publisher) {
      const opened = envelopes.open(bytes);
      if (opened === 'malformed') return 'reject';
      if (opened === 'useless') return 'ignore';
      const { from, message, signature, claims, hasUnverified } = opened;
      const isFromValidator = isValidator(chain.head, from);
      const isValid = await verifyMessage(
        claims,
        // Non-validators may send status requests. They can generate any number of keys, so their messages must not
        // delay votes.
        isFromValidator ? 'vote' : 'peer',
        callerOf(peer, publisher, claims.length > 1),
      );
      if (isValid === null) return 'ignore';
      if (!isValid) return 'reject';
      post({ type: 'message', from, message, signature });
      return hasUnverified ? 'ignore' : 'accept';
    },
    receiveBlock(bytes, from, publisher) {
      const decoded = decode(compactBlock, bytes);
      if (!decoded.ok) return 'reject';
      const { header, leaves } = decoded.value;
      const final = chain.final.header;
      // A peer that relays a block has the decision on its parent, or will have it in a moment. This may be the only
      // sign that this node is behind, since it may not receive any votes.
      const head = chain.head.header.height;
      if (header.height > head + 1) claimParent(from.key, header);
      if (header.chainId !== final.chainId) return 'reject';
      if (publisher === 'peer') ports.proposed(from.key, header);
      // A valid block has no more transactions than this. A larger one would only use memory and time.
      // A block that this node lacks may have raised the limit.
      if (leaves.length / LEAF_BYTES > configAfter(chain.rules, chain.head).limits.blockTransactionsMax)
        return header.parent === chain.head.id ? 'reject' : 'ignore';
      if (header.height <= final.height || header.height > head + DEFERRED_HEIGHTS_MAX) return 'ignore';
      // Only validators propose blocks. A block of another node would take up a slot and be executed in vain.
      if (!isValidator(chain.final, header.proposer)) return 'ignore';
      const sender = senderOf(from);
      if (header.height > head + UNSOLICITED_HEIGHTS_MAX) {
        compacts.defer(decoded.value, sender);
        return 'ignore';
      }
      const block = compacts.offer(decoded.value, sender);
      if (block === 'mismatch') return 'reject';
      // Blocks above the peer's quota are not relayed, because no honest proposer makes that many.
      if (block === 'excess') return 'ignore';
      // An honest peer that lacks some of the transactions cannot know the size.
      if (block === 'oversized') return 'ignore';
      if (block !== 'incomplete') offer(block, sender);
      return 'accept';
    },
    transactionsArrived: transactions => compacts.complete(transactions, offer),
  };
}
