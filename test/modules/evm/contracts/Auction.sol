// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

import {ILedger, LEDGER} from "quorate/solidity/ILedger.sol";

/// Opens bids that were anchored before it was deployed.
contract Auction {
    uint256 public immutable deadline = block.timestamp + 1;
    mapping(bytes32 => bool) public opened;

    event Opened(ILedger.Disclosed bid);

    function open(bytes calldata version, bytes calldata body) external {
        ILedger.Disclosed memory bid = LEDGER.disclosed(version, body);
        require(keccak256(bytes(bid.collection)) == keccak256("bids") && bid.time < deadline && !opened[bid.id]);
        opened[bid.id] = true;
        emit Opened(bid);
    }

    function anchorOf(address bidder, bytes32 id) external view returns (ILedger.Anchor memory) {
        return LEDGER.anchorOf(bidder, id);
    }

    function gasOf(bytes calldata version, bytes calldata body, uint256 times) external view returns (uint256 used) {
        bytes memory data = abi.encodeCall(ILedger.disclosed, (version, body));
        address ledger = address(LEDGER);
        for (uint256 i; i < times; i++) {
            used = gasleft();
            assembly {
                if iszero(staticcall(gas(), ledger, add(data, 32), mload(data), 0, 0)) { revert(0, 0) }
            }
            used -= gasleft();
        }
    }
}
