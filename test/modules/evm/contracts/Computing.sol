// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

contract Computing {
    /// Compounds interest in fixed point, and takes the square root of each balance by Newton's method.
    function arithmetic() external pure returns (uint256 sum) {
        uint256 balance = 1e24;
        for (uint256 day; day < 4_000; day++) {
            balance += (balance * 137e12) / 1e18;
            uint256 root = 1e12;
            for (uint256 step; step < 6; step++) root = (root + balance / root) / 2;
            sum += root;
        }
    }

    /// Checks 1,500 Merkle proofs of 20 levels.
    function hashing() external pure returns (bytes32 node) {
        for (uint256 level; level < 30_000; level++) {
            bytes32 sibling = bytes32(level) ^ ~node;
            (bytes32 left, bytes32 right) = node < sibling ? (node, sibling) : (sibling, node);
            assembly {
                mstore(0, left)
                mstore(32, right)
                node := keccak256(0, 64)
            }
        }
    }
}
