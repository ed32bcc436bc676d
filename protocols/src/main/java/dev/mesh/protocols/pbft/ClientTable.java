package dev.mesh.protocols.pbft;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.Lane;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.RequestBatch;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Executes each request once, and keeps the last reply of each {@link Lane}. The replies are part
 * of the snapshot, so a replica that has fetched its state also knows which requests were executed.
 */
public final class ClientTable implements OrderedService {
  /** A deterministic state machine. */
  public interface Machine {
    /**
     * Applies a command that {@code client} has signed. Must not throw, whatever the command is.
     */
    Bytes execute(PeerId client, Bytes command);

    Bytes snapshot();

    void restore(Bytes snapshot);
  }

  /**
   * A command that changes nothing, and whose answer is its batch's sequence number (8 bytes). A
   * replica that has executed this batch has executed every command that was acknowledged before
   * the barrier was sent.
   */
  public static final Bytes BARRIER = Bytes.EMPTY;

  private final Machine machine;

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

  @Override
  public List<Reply> deliver(long sequence, RequestBatch batch, Certificate certificate) {
    List<Reply> fresh = new ArrayList<>();
    for (Request request : batch.requests()) {
      Reply last = replies.get(request.lane());
      if (last == null || request.number() > last.number()) {
        Bytes answer =
            request.command().equals(BARRIER)
                ? new BinaryWriter(Long.BYTES).i64(sequence).done()
                : machine.execute(request.lane().client(), request.command());
        // Stored replies have view 0, because replicas may commit a batch in different views.
        Reply reply = new Reply(0, request.lane(), request.number(), answer);
        replies.put(request.lane(), reply);
        fresh.add(reply);
      }
    }
    return fresh;
  }

  @Override
  public Optional<Reply> lastReply(Lane lane) {
    return Optional.ofNullable(replies.get(lane));
  }

  @Override
  public Bytes snapshot() {
    Bytes state = machine.snapshot();
    Bytes table = new BinaryWriter(1024).list(replies.values(), Reply::writeTo).done();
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
  }
}
