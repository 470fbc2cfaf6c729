// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

contract Doomed {
    constructor(address payable heir) payable {
        selfdestruct(heir);
    }
}

contract Bank {
    mapping(address => uint256) public deposits;
    uint256 public opensAt;

    event Deposited(address indexed by, uint256 amount);

    error Closed(uint256 until);

    constructor() payable {}

    function deposit() external payable {
        deposits[msg.sender] += msg.value;
        emit Deposited(msg.sender, msg.value);
    }

    /// Returns what the payment has reverted with.
    function pay(address to, uint256 amount, bool undo) public returns (bool succeeded, bytes memory reason) {
        (succeeded, reason) = to.call{value: amount}("");
        require(!undo, "undone");
    }

    function payOnceOfTwice(address to, uint256 amount) external {
        try this.pay(to, 2 * amount, true) {} catch {}
        pay(to, amount, false);
    }

    function bequeath(address payable heir) external payable {
        new Doomed{value: msg.value}(heir);
    }

    function lock(uint256 time) external {
        opensAt = time;
    }

    function open() external view {
        if (block.timestamp < opensAt) revert Closed(opensAt);
    }

    function balanceOf(address owner) external view returns (uint256) {
        return owner.balance;
    }

    function hashOf(uint256 number) external view returns (bytes32) {
        return blockhash(number);
    }
}
