package dev.mesh.task.steps;

import dev.mesh.protocols.MeshException;
import java.time.Duration;

/**
 * A failure of a step that names the pause before the step's next try, as HTTP's {@code
 * Retry-After} does. The pause takes the place of the step's back-off, and the try uses up one of
 * the step's {@linkplain Step#retries retries}. Without such a retry left, this is a failure like
 * any other.
 */
public final class RetryAfter extends MeshException {
  private static final long serialVersionUID = 1L;

  private final Duration pause;

  /** Takes a pause of 0 to 365 days. */
  public RetryAfter(String message, Duration pause) {
    super(message);
    if (pause.isNegative() || pause.compareTo(Step.MAX_PAUSE) > 0) {
      throw new IllegalArgumentException(
          "the pause before the next try is %s; choose 0 to 365 days".formatted(pause));
    }
    this.pause = pause;
  }

  public Duration pause() {
    return pause;
  }

  @Override
  public boolean outcomeKnown() {
    return true;
  }

  @Override
  public boolean isTemporary() {
    return true;
  }
}
