// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

/// What a contract can ask the Quorate ledger that it runs on.
interface ILedger {
    /// The record that a version existed in a private collection. `time` is in seconds, like `block.timestamp`.
    struct Anchor {
        string collection;
        string member;
        uint256 time;
    }

    /// A value of a private collection. `id` is that of its version. `member` and `time` are those of its anchor.
    struct Disclosed {
        bytes32 id;
        string collection;
        string key;
        address author;
        string member;
        uint256 time;
        bytes value;
    }

    /// The id of the member that an address belongs to; empty if it has none, or was revoked.
    function memberOf(address who) external view returns (string memory);

    /// The id of the member that holds an item or a container, also inside another. Empty if the ledger does not know
    /// it, or it is in transit, sold or gone. `id` is an EPC URN or a GS1 Digital Link; any other text reverts.
    function holderOf(string calldata id) external view returns (string memory);

    /// How much of a lot a member holds outside of containers, with 18 decimals. `unit` is a code such as "KGM", or
    /// empty for pieces.
    function amountHeld(string calldata lot, string calldata unit, string calldata member) external view returns (uint256);

    /// The same for what is directly inside a container.
    function amountIn(string calldata lot, string calldata unit, string calldata container) external view returns (uint256);

    /// Whether an item or container came into a member's custody from somebody else in `fromBlock` or later, by itself
    /// or inside another. It does not matter what the member did with it then, nor whether it declared the receipt an
    /// error. Only deliveries under version 7 of the rules or later count. It reverts before that, and for a lot.
    function wasDelivered(string calldata id, string calldata member, uint256 fromBlock) external view returns (bool);

    /// What `quorate supply item` says: whether any member has recalled the id, its lot or product, what it was made
    /// from, a container that it was in, or what is or was in it. It reverts if that is not certain.
    function isRecalled(string calldata id) external view returns (bool);

    /// The same for the recalls of one member, such as the maker. Any member can state a recall of anything.
    function isRecalledBy(string calldata id, string calldata member) external view returns (bool);

    /// The anchor that an account has recorded for the id of a version. Its collection is empty if there is none. It
    /// reverts if no account of the ledger is linked to the address, and before version 7 of the rules.
    function anchorOf(address account, bytes32 id) external view returns (Anchor memory);

    /// Checks what `quorate collection disclosure` prints. It reverts unless that is a value which its author has
    /// anchored, and before version 7 of the rules. Every member can read a value that is in a transaction, and send it
    /// again: tell values apart by `id`. The key may have had other values since.
    function disclosed(bytes calldata version, bytes calldata body) external view returns (Disclosed memory);
}

ILedger constant LEDGER = ILedger(address(0x7172));

/// The address at which a token of the ledger is an ERC-20.
function tokenAddress(bytes16 symbol) pure returns (address) {
    return address(bytes20(bytes.concat("tokn", symbol)));
}
