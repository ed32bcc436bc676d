package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.OrderedService;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.RequestBatch;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The state of the control group: the latest {@link Stance} of each replica. The group is sealed
 * when 2f + 1 replicas approve the same change and find its replicas ready. So an epoch has at most
 * one successor.
 */
final class Approvals implements OrderedService {
  /** The only lane of a correct replica. So an old stance never replaces a later one. */
  static final int LANE = 0;

  /** The answer to every command. A replica reads the outcome from its own state. */
  private static final Bytes NOTED = Bytes.wrap(new byte[1]);

  /**
   * The command of the control group.
   *
   * @param change the change that a replica approves; empty to withdraw
   * @param isReady whether the replica has seen that the new list is ready; see {@link Readiness}
   */
  record Stance(Optional<Change> change, boolean isReady) {
    static final Stance NONE = new Stance(Optional.empty(), false);

    Bytes toBytes() {
      return new BinaryWriter(512).optional(change, Change::writeTo).flag(isReady).done();
    }

    static Stance fromBytes(Bytes bytes) {
      return BinaryReader.readWhole(
          bytes, in -> new Stance(in.optional(Change::readFrom), in.flag()));
    }
  }

  private final ReplicaSet group;
  private final Map<PeerId, Stance> stances = new TreeMap<>();
  private final ClientTable table = new ClientTable(new Counter());
  private Optional<Change> decided = Optional.empty();

  Approvals(Epoch epoch) {
    this.group = epoch.replicaSet(Epoch.CONTROL);
  }

  private final class Counter implements ClientTable.Machine {
    @Override
    public Bytes execute(PeerId client, Bytes command) {
      if (group.contains(client) && decided.isEmpty()) {
        Stance stance = Stance.fromBytes(command);
        stances.put(client, stance);
        if (stance.isReady() && Collections.frequency(stances.values(), stance) >= group.quorum()) {
          decided = stance.change();
        }
      }
      return NOTED;
    }

    @Override
    public Bytes snapshot() {
      return new BinaryWriter(512)
          .list(
              stances.entrySet(),
              (it, out) -> out.text(it.getKey().value()).bytes(it.getValue().toBytes()))
          .done();
    }

    @Override
    public void restore(Bytes snapshot) {
      stances.clear();
      BinaryReader in = new BinaryReader(snapshot);
      for (int left = in.count(); left > 0; left--) {
        stances.put(new PeerId(in.text()), Stance.fromBytes(in.bytes()));
      }
    }
  }

  Stance stanceOf(PeerId replica) {
    return stances.getOrDefault(replica, Stance.NONE);
  }

  /** Returns the number of a replica's latest ordered request; 0 if there is none. */
  long numberOf(PeerId replica) {
    return lastReply(new Lane(replica, LANE)).map(Reply::number).orElse(0L);
  }

  Map<PeerId, Change> byReplica() {
    Map<PeerId, Change> all = new TreeMap<>();
    stances.forEach((replica, it) -> it.change().ifPresent(change -> all.put(replica, change)));
    return Collections.unmodifiableMap(all);
  }

  static Change decisionIn(Bytes finalSnapshot) {
    return BinaryReader.readWhole(FinalSnapshot.contentOf(finalSnapshot), Change::readFrom);
  }

  @Override
  public List<Reply> deliver(long sequence, RequestBatch batch, Certificate certificate) {
    return table.deliver(sequence, batch, certificate);
  }

  @Override
  public Optional<Reply> lastReply(Lane lane) {
    return table.lastReply(lane);
  }

  @Override
  public Bytes snapshot() {
    return decided.map(it -> FinalSnapshot.of(it.toBytes())).orElseGet(table::snapshot);
  }

  @Override
  public void restore(Bytes snapshot) {
    decided = Optional.of(snapshot).filter(this::isFinal).map(Approvals::decisionIn);
    if (decided.isEmpty()) {
      table.restore(snapshot);
    }
  }

  @Override
  public boolean isSealed() {
    return decided.isPresent();
  }

  @Override
  public boolean isFinal(Bytes snapshot) {
    return FinalSnapshot.isFinal(snapshot);
  }
}
