package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The guarantees that span epochs. The checks use only the deeds of operators, the calls of clients
 * and the commands that machines execute, and none of the protocol's proofs.
 */
final class EpochInvariants {
  /**
   * A client's call.
   *
   * @param epoch the client's epoch when the call began
   * @param floor the highest answer to a barrier of this group when the call began
   */
  record Call(String group, Bytes command, long epoch, long floor) {}

  /** The commands of one group through all epochs, each with its position from 1. */
  private static final class History {
    final Set<Bytes> issued = new HashSet<>();
    final Map<Bytes, Long> positions = new HashMap<>();
    long barrier;
  }

  private final List<Epoch> epochs = new ArrayList<>();
  private final Map<String, History> histories = new TreeMap<>();
  private final Map<Bytes, Invariants> votes = new HashMap<>();

  /** The lists that each operator has approved in this epoch, and has not seen withdrawn. */
  private final Map<PeerId, Set<Roster>> approvals = new HashMap<>();

  private final Set<Bytes> startedKeys = new HashSet<>();
  private int calls;

  EpochInvariants(Epoch first) {
    epochs.add(first);
  }

  /** Returns each epoch that some participant has entered, by its number. */
  List<Epoch> epochs() {
    return epochs;
  }

  Epoch latest() {
    return epochs.get(epochs.size() - 1);
  }

  void onApproved(PeerId operator, Roster list) {
    approvals.computeIfAbsent(operator, any -> new HashSet<>()).add(list);
  }

  /** Notes that an operator was told that only this approval counts, or none. */
  void onConfirmed(PeerId operator, Optional<Roster> list) {
    approvals.put(operator, new HashSet<>(list.stream().toList()));
  }

  void onRunning(Collection<Bytes> keys) {
    startedKeys.addAll(keys);
  }

  void onEpoch(Epoch epoch) {
    if (epoch.number() == epochs.size()) {
      checkDecision(epoch.roster());
      epochs.add(epoch);
      approvals.clear();
    }
    Epoch known = epochs.get((int) epoch.number());
    assertEquals(known.id(), epoch.id(), "an epoch has one successor");
    assertEquals(known.roster(), epoch.roster(), "an epoch has one list");
  }

  private void checkDecision(Roster next) {
    List<PeerId> deciders = latest().roster().replicas();
    long approvers =
        deciders.stream().filter(it -> approvals.getOrDefault(it, Set.of()).contains(next)).count();
    assertTrue(3 * approvers > 2L * deciders.size(), "a change has 2f + 1 standing approvals");
    assertTrue(
        next.replicas().stream().allMatch(it -> startedKeys.contains(next.keyOf(it).orElseThrow())),
        "a change waits for its new replicas");
  }

  void onSent(Bytes id, PeerId replica, PbftMessage message) {
    votes.computeIfAbsent(id, any -> new Invariants()).onSent(replica, message);
  }

  Call issue(String group, long epoch, boolean isBarrier) {
    Bytes command = isBarrier ? ClientTable.BARRIER : Bytes.utf8("call " + ++calls);
    history(group).issued.add(command);
    return new Call(group, command, epoch, history(group).barrier);
  }

  void onAnswered(Call call, Bytes answer) {
    History history = history(call.group());
    long number = new BinaryReader(answer).i64();
    if (call.command().equals(ClientTable.BARRIER)) {
      assertTrue(number > call.floor(), "sequence numbers continue");
      history.barrier = Math.max(history.barrier, number);
    } else {
      assertEquals(
          history.positions.get(call.command()), number, "a client accepts only true answers");
    }
  }

  long length(String group) {
    return history(group).positions.size();
  }

  private History history(String group) {
    return histories.computeIfAbsent(group, any -> new History());
  }

  long hash() {
    return histories.values().stream().map(it -> it.positions).toList().hashCode();
  }

  /** A machine that counts its commands and the ends of epochs, and answers with the count. */
  final class Counter implements ClientTable.Machine {
    private final History history;
    private Bytes groupId = Bytes.EMPTY;
    private long count;

    Counter(String group) {
      history = history(group);
    }

    long count() {
      return count;
    }

    @Override
    public void useReplicas(ReplicaSet replicas) {
      groupId = replicas.groupId();
    }

    @Override
    public Bytes execute(PeerId client, Bytes command) {
      assertTrue(history.issued.contains(command), "only calls of listed clients run");
      assertTrue(
          count < history.positions.getOrDefault(groupId, Long.MAX_VALUE),
          "nothing runs after a seal");
      append(command);
      return snapshot();
    }

    @Override
    public void endEpoch() {
      append(groupId);
    }

    private void append(Bytes entry) {
      count++;
      Long earlier = history.positions.putIfAbsent(entry, count);
      if (earlier == null) {
        assertEquals(
            history.positions.size(), count, "a group has one history, and loses none of it");
      } else {
        assertEquals(earlier, count, "a request runs once");
      }
    }

    @Override
    public Bytes snapshot() {
      return new BinaryWriter(Long.BYTES).i64(count).done();
    }

    @Override
    public void restore(Bytes snapshot) {
      count = new BinaryReader(snapshot).i64();
    }
  }
}
