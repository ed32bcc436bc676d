package dev.mesh.testkit.mail;

import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.time.Duration;

/** The kinds of the clerk and of its children. */
public record Office(Register register, Faults faults) {
  public static final String DESK = "desk";
  public static final Duration TICK = Duration.ofSeconds(4);

  /** Returns the bookings that it keeps. No seed has enough faults to use up its retries. */
  public static final Kind<Shift, String[]> CLERK =
      Kind.of("clerk", Shift.class, String[].class).exact().retries(20).doNotRetry(GivenUp.class);

  static final Kind<String, Void> COURIER =
      Kind.of("courier", String.class, Void.class).exact().retries(20);
  static final Signal<Long> CARRY = Signal.of("carry", Long.class);

  /** The points at which something may happen. Both may throw a passing failure. */
  public interface Faults {
    void inStep();

    void betweenCalls();
  }

  public static final class GivenUp extends RuntimeException {
    private static final long serialVersionUID = 1;

    public GivenUp() {
      super("given up");
    }
  }

  /**
   * Registers the handlers.
   *
   * @param type that of the letters; all fit {@code Long}, and some do not fit {@code Integer}
   */
  public void deploy(Workflows workflows, Class<? extends Number> type, int keptRuns) {
    workflows.handle(
        CLERK.keepAlive(keptRuns), (shift, steps) -> new Clerk<>(this, type, steps).work(shift));
    workflows.handle(COURIER.keepAlive(keptRuns), this::carry);
  }

  /** Sends the letter that it gets from its parent back to the desk. */
  private Void carry(String name, Steps steps) throws Exception {
    for (long value : steps.signal(CARRY, Duration.ofHours(1)).stream().toList()) {
      boolean isOpen = steps.signalTask("deliver", DESK, Signal.of(name, Long.class), value);
      steps.step("confirm", () -> register.sent(register.letter(value), isOpen));
    }
    return null;
  }
}
