/**
 * Recovery of an acceptor that has lost its record and does not know what it promised. As in ../amnesia.ts, it finds a
 * height H that was undecided at the loss. Its lost acceptances are at heights up to H, and so are the heights for
 * which its lost promises were requested.
 *
 * A lost promise reaches further, because it applies to all heights: with its help a proposer may still complete a
 * majority Q in some round r and lead at much higher heights. For this reason the acceptor also skips height H + 1. A
 * ballot ends when the validators change, so r matters there only if they are the same. Then H + 1 is decided in some
 * round s by a majority that shares another acceptor X with Q. X accepted at H + 1 either after or before it promised
 * r. If after, then s ≥ r. If before, then X promised r for a height of at least H + 1, but r was requested for at most
 * H: impossible. So s ≥ r. The acceptors that decided H + 1 take part in no lower round any more, so above H + 1 no
 * round below r finds a majority, whatever the recovering acceptor does.
 */

/** How many heights an acceptor skips in addition to those that engines with votes for single heights skip. */
export const EXTRA_HEIGHTS_SKIPPED = 1;
