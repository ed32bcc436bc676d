package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.StepWork;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;

/** Tells the work of a step its idempotency key and the number of its try. Thread-safe. */
public final class StepTries {

  private record Try(StepWork step, int number) {}

  private final RunEnd end;
  private final Map<Thread, Try> working = new ConcurrentHashMap<>();

  StepTries(RunEnd end) {
    this.end = end;
  }

  /** Returns the work of a step's next try, which keeps its number if it outlasts its time-out. */
  Callable<byte[]> next(StepWork step) {
    Try next = new Try(step, step.tryNumber());
    return () -> {
      working.put(Thread.currentThread(), next);
      try {
        return step.body.call();
      } finally {
        working.remove(Thread.currentThread());
      }
    };
  }

  public int number() {
    Try present = ofThisThread("tryNumber");
    present.step().hasAskedForTry = true;
    return present.number();
  }

  /**
   * Returns the start of a hash of the task's seed and the step's entry, as a UUID of version 8.
   */
  public String idempotencyKey(Optional<String> seed) {
    String step = ofThisThread("idempotencyKey").step().name;
    if (seed.isEmpty()) {
      throw end.refuse(
          "step '%s' asks for its idempotency key, for which all peers need release 0.6; finish the upgrade, and retry this task"
              .formatted(step));
    }
    String hash = LargeValue.of(Bytes.utf8(seed.get() + " " + step)).sha256();
    long withVersion = (HexFormat.fromHexDigitsToLong(hash, 0, 16) & ~0xF000L) | 0x8000L;
    long withVariant = (HexFormat.fromHexDigitsToLong(hash, 16, 32) & ~(3L << 62)) | (2L << 62);
    return new UUID(withVersion, withVariant).toString();
  }

  private Try ofThisThread(String call) {
    Try present = working.get(Thread.currentThread());
    if (present == null) {
      throw end.refuse(
          "the handler calls %s() outside a step; call it inside the work of a step, on that step's thread"
              .formatted(call));
    }
    return present;
  }
}
