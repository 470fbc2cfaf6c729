// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {LEDGER} from "./ILedger.sol";

interface Token {
    function balanceOf(address owner) external view returns (uint256);
    function transfer(address to, uint256 amount) external returns (bool);
    function transferFrom(address from, address to, uint256 amount) external returns (bool);
}

/// An escrow. The buyer deploys it and deposits the price, which goes to the seller once the ledger shows that the
/// goods were delivered to the buyer's member, or back to the buyer if that has not happened by the deadline. A delivery
/// counts whatever has become of the goods since.
contract PayOnDelivery {
    Token public immutable token;
    address public immutable buyer;
    address public immutable seller;
    uint256 public immutable deadline;
    /// Deliveries before this block belong to earlier trades. It is 0 if the goods were there already.
    uint256 private immutable firstBlock;
    string public goods;
    string public receiver;

    event Paid(address indexed to, uint256 amount);

    error NothingDeposited();
    error NotDelivered(string holder);
    error NotRefundable();

    constructor(Token token_, address seller_, string memory goods_, uint256 deadline_) {
        (token, buyer, seller, goods, deadline) = (token_, msg.sender, seller_, goods_, deadline_);
        receiver = LEDGER.memberOf(msg.sender);
        require(bytes(receiver).length > 0, "the buyer has no member");
        // Reverts for a malformed id or a lot, with which nothing could ever be paid or refunded.
        try LEDGER.wasDelivered(goods_, receiver, block.number) {} catch Error(string memory reason) {
            revert(reason);
        } catch {
            revert("the network needs version 7 of the rules");
        }
        firstBlock = isHeld() ? 0 : block.number;
    }

    /// The sender must have approved the amount.
    function deposit(uint256 amount) external {
        require(token.transferFrom(msg.sender, address(this), amount));
    }

    /// It includes what was paid to the contract directly, which would otherwise stay here for ever.
    function deposited() public view returns (uint256 amount) {
        return token.balanceOf(address(this));
    }

    function release() external {
        if (!isDelivered()) revert NotDelivered(LEDGER.holderOf(goods));
        pay(seller);
    }

    function refund() external {
        if (block.timestamp <= deadline || isDelivered()) revert NotRefundable();
        pay(buyer);
    }

    function isDelivered() public view returns (bool) {
        return firstBlock == 0 || isHeld() || LEDGER.wasDelivered(goods, receiver, firstBlock);
    }

    function isHeld() private view returns (bool) {
        return keccak256(bytes(LEDGER.holderOf(goods))) == keccak256(bytes(receiver));
    }

    function pay(address to) private {
        uint256 amount = deposited();
        if (amount == 0) revert NothingDeposited();
        emit Paid(to, amount);
        require(token.transfer(to, amount));
    }
}
