# Alerting rules for Prometheus. docs/reference/metrics.md says more about each.
# The job that scrapes the nodes must be named quorate.
groups:
  - name: quorate
    rules:
      - alert: QuorateNodeDown
        expr: up{job="quorate"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "It has stopped or cannot be reached. The end of its log says why, and `quorate doctor` repeats it."
      # The other rules need metrics from the nodes, so they are silent if all nodes are down.
      - alert: QuorateDown
        expr: max(up{job="quorate"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "no node answers"
          description: "Read the logs of the nodes, and start them."
      - alert: QuorateStands
        expr: quorate_consensus_overdue_seconds > 60
        # A machine that was suspended for minutes is late until it has processed the messages that arrived meanwhile.
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has waited {{ $value | humanizeDuration }} for a block that is due"
          description: "If all nodes wait, less than a quorum of the validators is running, connected and voting: `quorate node status` names the missing ones. If only this node waits, it is cut off: check its log, its peers and its clock."
      - alert: QuorateContradiction
        expr: increase(quorate_consensus_equivocations_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "a validator signed contradicting messages: {{ $labels.instance }} has the evidence"
          description: "Its key was stolen, or it runs twice. Vote the validator out. Under pos, `quorate staking slash` takes its power and a part of its stake."
      - alert: QuorateValidatorsMissing
        expr: quorate_consensus_missing_validators > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "validators that {{ $labels.instance }} has not heard from: {{ $value }}"
          description: "`quorate node status` names them. Call their operators: one more failure may stop the network."
      - alert: QuorateValidatorSilent
        # Fires while a validator that should vote does not, and for a day after a validator was voted out.
        expr: quorate_consensus_voting - (quorate_consensus_validator > 0 or max_over_time(quorate_consensus_voting[1d])) < 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not vote"
          description: "`quorate doctor` says why. If the record of its votes is missing or old, make sure that no other process has its key."
      - alert: QuorateForked
        expr: quorate_consensus_forked > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is on another chain than the rest of the network"
          description: "What it records may never count. `/health/ready` there says why, and what to do."
      - alert: QuorateBlocksDatedAhead
        expr: rate(quorate_consensus_early_blocks_seconds_total[5m]) > 0.02
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has to wait, because {{ $labels.proposer }} makes blocks with a time in the future"
          description: "Ask the operator of that validator about its clock and its software. If it continues, vote the validator out."
      - alert: QuorateClockOff
        expr: abs(quorate_clock_offset_seconds) > 0.5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "the clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}"
          description: "Set the clock of that machine, and run NTP."
      - alert: QuorateLedgerTimeAhead
        # Twice the default of driftMs.
        expr: quorate_ledger_time_ahead_seconds > 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "the time of the ledger is {{ $value | humanizeDuration }} ahead of the clock of {{ $labels.instance }}"
          description: 'Locks, leases and deadlines do not expire until the clocks reach it. Check the clocks, and see "A ledger whose time is ahead" in docs/recovery.md.'
      - alert: QuorateBehind
        expr: quorate_sync_blocks_behind > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is {{ $value | humanize }} blocks behind"
          description: "Wait if the number falls. If not, look for `a peer failed during block sync` in its log."
      - alert: QuorateConnectionsUnstable
        # More changes than restarting several nodes one after the other causes.
        expr: changes(quorate_network_peers[30m]) > 15
        labels: { severity: warning }
        annotations:
          summary: "nodes connect to {{ $labels.instance }} and disconnect again and again"
          description: "`peer connected` in its log says which. If it is always the same node, the home directory of that node may run twice: stop one of the two at once. Otherwise check the network."
      - alert: QuorateMessagesDropped
        expr: increase(quorate_network_messages_dropped_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "a peer of {{ $labels.instance }} receives messages too slowly"
          description: "Check the load of the other nodes, and the network to them."
      - alert: QuoratePeerFlood
        expr: increase(quorate_network_floods_total[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "peers of {{ $labels.instance }} send more than it has time for"
          description: "`PEER_FLOOD` in its log says which. If the machine is not overloaded, contact their operator."
      - alert: QuorateOverloaded
        expr: rate(quorate_mempool_busy_total[2m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses transactions as BUSY; the bottleneck is: {{ $labels.bottleneck }}"
          description: "`signatures`: add cores to this node. `line`: check its bandwidth to the validators, and their load. `blocks`: look for a slow or missing validator; if there is none, clients send more than the network can record, as in a bulk import."
      - alert: QuorateSignaturesWait
        expr: quorate_verification_waiting_signatures > 5000
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} receives more signatures than it can verify"
          description: "Add cores, or raise `verification.workers` if cores are idle."
      - alert: QuorateSlowBlocks
        expr: histogram_quantile(0.99, rate(quorate_ledger_block_seconds_bucket[5m])) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to execute a block"
          description: "Check the disk, the processor and other programs on that machine."
      - alert: QuorateStorageDamaged
        expr: quorate_storage_damage_total > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damage in its stored data"
          description: "The node's log names the damaged database, and says how to replace it. Keep the rest of `data/`. The node fetches the data from the others, so repair one node at a time."
      - alert: QuorateDiskNearlyFull
        expr: quorate_disk_free_bytes / quorate_disk_size_bytes < 0.1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk left, and stops when it is full"
          description: "Free some space, or keep fewer blocks with `storage.retention`."
      - alert: QuorateDiskSlow
        expr: histogram_quantile(0.5, rate(quorate_storage_sync_seconds_bucket[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "a durable write takes {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          description: "A validator delays the whole network with that whenever it leads. Give it a disk of its own, or a faster one. If its event loop is as slow, it lacks processor time instead."
      - alert: QuorateDiskStalled
        expr: quorate_node_unready{code="DISK_STALLED"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} waits for a write that does not finish"
          description: "Check the disk that holds `data/`. The node continues by itself when the write is done."
      - alert: QuorateCannotWrite
        expr: quorate_node_unready{code=~"DISK_FULL|STORE_FAILED"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write one of its stores"
          description: "`/health/ready` names the directory. Free space there, or correct what the log reports. The node continues by itself."
      - alert: QuorateDatabaseSlow
        expr: rate(quorate_storage_stall_seconds_total[5m]) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} waits for its database {{ $value | humanizePercentage }} of the time"
          description: "That is usual while it catches up. Otherwise give it a faster disk or more cores, and send audits and searches to an observer."
      - alert: QuorateSignerSlow
        expr: histogram_quantile(0.5, rate(quorate_signer_seconds_bucket[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the signer of {{ $labels.instance }} takes {{ $value | humanizeDuration }} for a vote"
          description: "A block needs up to three, and the network waits for them whenever this validator leads. Check the disk of the signer, its key module, and the line to it."
      - alert: QuorateBudgetNearlySpent
        expr: max by (member) (quorate_budget_used_ratio) > 0.8
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} has used {{ $value | humanizePercentage }} of its budget of bytes for the day"
          description: "At 100% it is stopped until 00:00 UTC. Have it find the application that records so much, or vote for a larger `budget.bytesPerDay`."
      - alert: QuorateBadSignatures
        expr: rate(quorate_mempool_rejected_total{code="BAD_SIGNATURE"}[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} receives many invalid signatures"
          description: "A client is broken, or somebody attempts a fraud. Find the address of the caller in the log of your proxy."
