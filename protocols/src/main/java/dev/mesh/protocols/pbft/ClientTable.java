package dev.mesh.protocols.pbft;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Executes each request once, and keeps the last reply of each {@link Lane}. The replies are part
 * of the snapshot, so a replica that has fetched its state also knows which requests were executed.
 */
public final class ClientTable implements OrderedService {
  /** A deterministic state machine. */
  public interface Machine {
    /**
     * Applies a command that {@code client} has signed. The answer must not be empty. Answers are
     * part of the state, so they consist of codes and values, and have no wording.
     *
     * @throws MalformedException if this build cannot read the command in full, before anything is
     *     changed. No other exception is allowed, whatever the command is
     */
    Bytes execute(PeerId client, Bytes command);

    Bytes snapshot();

    void restore(Bytes snapshot);

    /** Names the replicas of an epoch, before its first command or snapshot. Changes no state. */
    default void useReplicas(ReplicaSet replicas) {}

    /** Drops the state that must not outlast the present keys. Ordered like a command. */
    default void endEpoch() {}
  }

  /**
   * A command that changes nothing, and whose answer is its batch's sequence number (8 bytes). A
   * replica that has executed this batch has executed every command that was acknowledged before
   * the barrier was sent.
   */
  public static final Bytes BARRIER = Bytes.EMPTY;

  /**
   * The answer to a command that the machine cannot read. A lying client can send such a command,
   * so the replica goes on until {@link Checkpoints} has proof that other replicas could read it.
   */
  public static final Bytes UNREADABLE = Bytes.EMPTY;

  private record Unreadable(long sequence, String reason) {}

  private final Machine machine;
  private Optional<Unreadable> lastUnreadable = Optional.empty();

  /**
   * The last reply of each lane, ordered by the lane's first request. This order is the same at all
   * replicas.
   */
  private final Map<Lane, Reply> replies = new LinkedHashMap<>();

  public ClientTable(Machine machine) {
    this.machine = machine;
  }

  /** Returns the sequence number in the answer to a {@link #BARRIER}. */
  public static long sequenceOf(Bytes barrierAnswer) {
    return new BinaryReader(barrierAnswer).i64();
  }

  /** Returns the machine's part of a {@link #snapshot}. */
  public static Bytes machineSnapshotOf(Bytes snapshot) {
    return new BinaryReader(snapshot).bytes();
  }

  /** Returns a {@link #snapshot} in which each reply is replaced, or dropped. */
  public static Bytes mapReplies(Bytes snapshot, Function<Reply, Optional<Reply>> change) {
    BinaryReader in = new BinaryReader(snapshot);
    Bytes state = in.bytes();
    List<Reply> all = in.list(Reply::readFrom);
    return snapshotOf(state, all.stream().map(change).flatMap(Optional::stream).toList());
  }

  @Override
  public List<Reply> deliver(long sequence, RequestBatch batch, Certificate certificate) {
    List<Reply> fresh = new ArrayList<>();
    for (Request request : batch.requests()) {
      Reply last = replies.get(request.lane());
      if (last == null || !last.covers(request)) {
        Bytes answer =
            request.command().equals(BARRIER)
                ? new BinaryWriter(Long.BYTES).i64(sequence).done()
                : execute(sequence, request);
        // Stored replies have view 0, because replicas may commit a batch in different views.
        Reply reply = new Reply(0, request.lane(), request.number(), answer);
        replies.put(request.lane(), reply);
        fresh.add(reply);
      }
    }
    return fresh;
  }

  private Bytes execute(long sequence, Request request) {
    PeerId client = request.lane().client();
    try {
      return machine.execute(client, request.command());
    } catch (MalformedException e) {
      String reason =
          "it cannot read the command of "
              + client
              + " at number "
              + sequence
              + " ("
              + e.getMessage()
              + ")";
      lastUnreadable = Optional.of(new Unreadable(sequence, reason));
      return UNREADABLE;
    }
  }

  @Override
  public Optional<String> unreadableAfter(long sequence) {
    return lastUnreadable.filter(it -> it.sequence() > sequence).map(Unreadable::reason);
  }

  @Override
  public Optional<Reply> lastReply(Lane lane) {
    return Optional.ofNullable(replies.get(lane));
  }

  @Override
  public Bytes snapshot() {
    return snapshotOf(machine.snapshot(), replies.values());
  }

  private static Bytes snapshotOf(Bytes state, Collection<Reply> replies) {
    Bytes table = new BinaryWriter(1024).list(replies, Reply::writeTo).done();
    return new BinaryWriter(Integer.BYTES + state.length() + table.length())
        .bytes(state)
        .append(table)
        .done();
  }

  @Override
  public void restore(Bytes snapshot) {
    BinaryReader in = new BinaryReader(snapshot);
    machine.restore(in.bytes());
    replies.clear();
    in.list(Reply::readFrom).forEach(reply -> replies.put(reply.lane(), reply));
    in.end();
    lastUnreadable = Optional.empty();
  }
}
