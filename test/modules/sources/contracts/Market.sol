// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.24;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
import {BeaconProxy} from "@openzeppelin/contracts/proxy/beacon/BeaconProxy.sol";
import {UpgradeableBeacon} from "@openzeppelin/contracts/proxy/beacon/UpgradeableBeacon.sol";
import {Clones} from "@openzeppelin/contracts/proxy/Clones.sol";
import {ERC1967Proxy} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Proxy.sol";
// With it, the sources are larger than a transaction.
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";

// </pre><script>alert(1)</script>
contract Market {
    struct Offer {
        address token;
        uint256 amount;
        string[] notes;
    }

    address private singleton;
    uint256 public count;

    event Offered(address indexed by, string indexed key, Offer offer);

    error TooMany(uint256 count, uint256 most);

    function offer(Offer calldata terms, uint256 most) external {
        if (++count > most) revert TooMany(count, most);
        emit Offered(msg.sender, "key", terms);
    }

    function ping() external {}

    function double(uint256 number) external pure returns (uint256) {
        return 2 * number;
    }

    function endless() external pure returns (uint256 turns) {
        while (true) turns++;
    }
}

/// Its symbol is that of a token of the ledger.
contract Coin is ERC20("Coin", "QRT") {
    constructor() {
        _mint(msg.sender, 5e18);
    }
}

/// What a Safe's proxy does.
contract ShortProxy {
    address private singleton;

    constructor(address code) {
        singleton = code;
    }

    fallback() external {
        assembly {
            if eq(shr(224, calldataload(0)), 0xa619486e) {
                mstore(0, sload(0))
                return(0, 32)
            }
            calldatacopy(0, 0, calldatasize())
            let success := delegatecall(gas(), sload(0), 0, calldatasize(), 0, 0)
            returndatacopy(0, 0, returndatasize())
            if iszero(success) { revert(0, returndatasize()) }
            return(0, returndatasize())
        }
    }
}

contract Proxies {
    address[4] private made;

    constructor(address code) {
        made = [
            address(new ERC1967Proxy(code, abi.encodeCall(Market.ping, ()))),
            address(new BeaconProxy(address(new UpgradeableBeacon(code, msg.sender)), "")),
            Clones.clone(code),
            address(new ShortProxy(code))
        ];
    }

    function all() external view returns (address[4] memory) {
        return made;
    }
}
