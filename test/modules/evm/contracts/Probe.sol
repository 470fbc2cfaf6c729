// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

import {tokenAddress} from "quorate/solidity/ILedger.sol";

contract Probe {
    struct Order {
        address[] to;
        int256 amount;
        string note;
    }

    uint256 public count;

    event Counted(address indexed by, uint256 count);
    event Said(bytes what);

    error TooHigh(uint256 given, uint256 most);

    function add(uint256 more) external returns (uint256) {
        if (more > 100) revert TooHigh(more, 100);
        emit Counted(msg.sender, count += more);
        return count;
    }

    function say(uint256 length, uint256 times) external {
        bytes memory what = new bytes(length);
        for (uint256 i; i < times; i++) emit Said(what);
    }

    function echo(Order calldata order, bool flag, bytes2 tag) external pure returns (Order memory, bool, bytes2) {
        return (order, flag, tag);
    }

    function spin() external {
        for (count = 7; ; ) {}
    }

    /// Calls itself for as long as it can, and returns how deep it got.
    function dive(uint256 depth) external returns (uint256) {
        try this.dive(depth + 1) returns (uint256 reached) {
            return reached;
        } catch {
            return depth;
        }
    }

    /// Calls QRT with `data`, once or by DELEGATECALL or STATICCALL, and reverts afterwards if asked to.
    function relay(bytes calldata data, uint8 how, bool undo) external returns (bool succeeded) {
        address token = tokenAddress("QRT");
        if (how == 0) (succeeded, ) = token.call(data);
        if (how == 1) (succeeded, ) = token.delegatecall{gas: 100000}(data);
        if (how == 2) (succeeded, ) = token.staticcall(data);
        require(!undo, "undone");
    }

    function relayAndCatch(bytes calldata data) external {
        try this.relay(data, 0, true) {} catch {}
    }

    function payMany(address to, uint256 times) external {
        for (uint256 i; i < times; i++) this.relay(abi.encodeWithSignature("transfer(address,uint256)", to, 1), 0, false);
    }
}
