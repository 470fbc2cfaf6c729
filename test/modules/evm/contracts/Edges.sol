// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

import {Probe} from "./Probe.sol";

contract Edges is Probe {
    function moment() external view returns (uint256, uint256) {
        return (block.number, block.timestamp);
    }

    function countAfter(uint256 time) external {
        if (block.timestamp > time) count += 1;
    }

    function refuse(string calldata reason) external pure {
        revert(reason);
    }
}
