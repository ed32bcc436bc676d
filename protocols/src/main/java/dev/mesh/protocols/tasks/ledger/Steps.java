package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The durable steps of a task. A handler that runs again gets the results of the finished steps,
 * and does not repeat them. Immutable.
 *
 * @param finished the finished steps and the signals that have arrived, oldest first
 * @param awaits the latest event that the handler has waited for
 * @param until when that wait ends at the latest, by the ledger's steady clock
 */
public record Steps(List<Step> finished, Optional<Wait> awaits, long until) {
  /** The maximum number of steps of a task. The same maximum applies to its signals. */
  public static final int MAX = 1_000;

  /** The maximum size of the names and results of a task's steps, in bytes. */
  public static final int MAX_BYTES = 128 * 1024;

  /** The maximum size of the names and values of a task's signals: one largest value fits. */
  public static final int MAX_SIGNAL_BYTES = 257 * 1024;

  public static final Steps NONE = new Steps(List.of(), Optional.empty(), 0);

  /** The approximate size of a step in memory, without its name and result. */
  private static final int OVERHEAD = 80;

  private static final int PREVIEW_BYTES = 400;
  private static final int ALL_PREVIEWS_BYTES = 16 * 1024;

  /**
   * A finished step, or a signal.
   *
   * @param name the name of the step; the name of a signal starts with {@value #SIGNAL}
   * @param at the time at which the step finished or the signal arrived, in wall clock milliseconds
   * @param peer the id of the peer that has run the step; empty for a signal
   */
  public record Step(String name, long at, Bytes result, String peer) {
    private static final String SIGNAL = "signal:";

    /** Creates a step without a peer. The worker adds its peer id when it reports the step. */
    public Step(String name, long at, Bytes result) {
      this(name, at, result, "");
    }

    public Step runAt(PeerId worker) {
      return new Step(name, at, result, worker.value());
    }

    public static Step signal(String name, long at, Bytes value) {
      return new Step(signalName(name), at, value);
    }

    /** Returns the name of the step that stands for a signal. */
    public static String signalName(String signal) {
      return SIGNAL + signal;
    }

    public boolean isSignal() {
      return name.startsWith(SIGNAL);
    }

    /** Returns the number of bytes of the name and the result. */
    public int bytes() {
      return name.length() + result.length();
    }

    void writeTo(BinaryWriter out) {
      out.text(name).i64(at).bytes(result).text(peer);
    }

    public Bytes toBytes() {
      BinaryWriter out = new BinaryWriter(OVERHEAD + bytes());
      writeTo(out);
      return out.done();
    }

    public static Step fromBytes(Bytes bytes) {
      return readFrom(new BinaryReader(bytes));
    }

    static Step readFrom(BinaryReader in) {
      return new Step(in.text(), in.i64(), in.bytes(), in.text());
    }
  }

  /**
   * The event that a handler waits for between two runs: a time, a signal, or the end of a task.
   *
   * @param step the name of the step that waits; {@link Step#signalName} for a signal
   * @param millis the length of the wait; {@link Long#MAX_VALUE} if it has no limit
   * @param task the id of the task that the handler waits for, if any
   */
  public record Wait(String step, long millis, Optional<String> task) {
    public static Wait forTime(String step, long millis) {
      return new Wait(step, millis, Optional.empty());
    }

    public static Wait forSignal(String signal) {
      return new Wait(Step.signalName(signal), Long.MAX_VALUE, Optional.empty());
    }

    public static Wait forTask(String step, String id) {
      return new Wait(step, Long.MAX_VALUE, Optional.of(id));
    }

    /** Returns the name of the signal that the handler waits for, if any. */
    public Optional<String> signal() {
      return step.startsWith(Step.SIGNAL)
          ? Optional.of(step.substring(Step.SIGNAL.length()))
          : Optional.empty();
    }

    public Bytes toBytes() {
      BinaryWriter out = new BinaryWriter(32);
      writeTo(out);
      return out.done();
    }

    public static Wait fromBytes(Bytes bytes) {
      return readFrom(new BinaryReader(bytes));
    }

    void writeTo(BinaryWriter out) {
      out.text(step).i64(millis).text(task.orElse(""));
    }

    static Wait readFrom(BinaryReader in) {
      String step = in.text();
      long millis = in.i64();
      return new Wait(step, millis, Optional.of(in.text()).filter(id -> !id.isEmpty()));
    }
  }

  public Steps {
    finished = List.copyOf(finished);
  }

  public Optional<Step> find(String name) {
    return finished.stream().filter(step -> step.name().equals(name)).findFirst();
  }

  /** Returns whether there is room for one more step, or for one more signal. */
  public boolean hasRoomFor(Step next) {
    return hasRoomFor(next, next.isSignal() ? MAX_SIGNAL_BYTES : MAX_BYTES);
  }

  /** Returns whether there is such room within {@code maxBytes}. */
  public boolean hasRoomFor(Step next, int maxBytes) {
    int count = 1;
    int bytes = next.bytes();
    for (Step step : finished) {
      if (step.isSignal() == next.isSignal()) {
        count++;
        bytes += step.bytes();
      }
    }
    return count <= MAX && bytes <= maxBytes;
  }

  /** Returns the steps with {@code step} added, unless a step with the same name exists. */
  public Steps with(Step step) {
    if (find(step.name()).isPresent()) {
      return this;
    }
    List<Step> all = new ArrayList<>(finished);
    all.add(step);
    return new Steps(all, awaits, until);
  }

  Steps waitingFor(Wait next, long nextUntil) {
    return new Steps(finished, Optional.of(next), nextUntil);
  }

  /** Returns the steps with only the beginning of each result. */
  Steps withPreviews() {
    if (finished.isEmpty()) {
      return this;
    }
    int bytes = Math.min(PREVIEW_BYTES, ALL_PREVIEWS_BYTES / Math.max(1, finished.size()));
    return mapResults(result -> result.slice(0, Math.min(bytes, result.length())));
  }

  /** Returns a copy that does not share its bytes with a larger array. */
  Steps copy() {
    return mapResults(result -> Bytes.wrap(result.toArray()));
  }

  private Steps mapResults(UnaryOperator<Bytes> change) {
    return finished.isEmpty()
        ? this
        : new Steps(
            finished.stream()
                .map(
                    step ->
                        new Step(step.name(), step.at(), change.apply(step.result()), step.peer()))
                .toList(),
            awaits,
            until);
  }

  /** Returns the approximate size, in memory and in binary form. */
  public int bytes() {
    int sum = 0;
    for (Step step : finished) {
      sum += OVERHEAD + step.bytes();
    }
    return sum;
  }

  public void writeTo(BinaryWriter out) {
    out.i32(finished.size());
    finished.forEach(step -> step.writeTo(out));
    out.u8(awaits.isPresent() ? 1 : 0);
    awaits.ifPresent(it -> it.writeTo(out));
    out.i64(until);
  }

  public static Steps readFrom(BinaryReader in) {
    int count = in.count();
    List<Step> finished = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      finished.add(Step.readFrom(in));
    }
    Optional<Wait> awaits = in.optional(Wait::readFrom);
    long until = in.i64();
    return count == 0 && awaits.isEmpty() ? NONE : new Steps(finished, awaits, until);
  }

  /** Returns the time or signal that the handler waits for, unless its step has finished. */
  public Optional<Wait> unfinishedWait() {
    return awaits.filter(wait -> wait.task().isEmpty() && find(wait.step()).isEmpty());
  }
}
