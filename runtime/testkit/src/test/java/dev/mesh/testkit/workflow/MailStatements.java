package dev.mesh.testkit.workflow;

import dev.mesh.testkit.workflow.Op.Verb;
import dev.mesh.workflow.Listener;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** The statements of an {@link Interpreter} that use a mailbox. */
final class MailStatements {
  private static final Signal<String> GO = Signal.of("go", String.class);
  private static final Set<Verb> ON_REQUESTS = Set.of(Verb.REPLY, Verb.REJECT, Verb.SENDER);

  private final Steps steps;
  private final List<String> seen;
  private final Map<String, Object> results;
  private final Map<String, Listener.Handle> listeners = new HashMap<>();

  /** Takes the interpreter's own collections, which it only reads. */
  MailStatements(Steps steps, List<String> seen, Map<String, Object> results) {
    this.steps = steps;
    this.seen = seen;
    this.results = results;
  }

  static boolean usesRequest(Op op, Op signal) {
    return ON_REQUESTS.contains(op.op()) && op.name().equals(signal.id());
  }

  void listen(Op op, Listener<Request.Taken<String, String>> listener) {
    listeners.put(
        op.id(), steps.listen(Request.of(op.name(), String.class, String.class), listener));
  }

  void close(Op op) {
    listeners.get(op.name()).close();
  }

  /** Makes the call of a statement, and returns what the program sees. */
  String call(Op op) throws Exception {
    return switch (op.op()) {
      case UNTIL -> "" + until(() -> seen.contains(op.name()), op.minutes());
      case REJECT -> {
        requestOf(op).reject(op.id());
        yield "rejected";
      }
      case SENDER -> userIn(requestOf(op).headers());
      case LAST_SENDER -> userIn(steps.headersOf(Signal.of(op.name(), String.class)));
      case SIGNAL_TASK ->
          "" + steps.signalTask(/* name= */ op.id(), /* taskId= */ op.name(), GO, op.id());
      case CANCEL_TASK -> "" + steps.cancelTask(/* name= */ op.id(), /* taskId= */ op.name());
      case SIGNAL_OR_START -> {
        steps.signalOrStart(op.id(), Interpreter.TYPED.task(op.id()).id(op.name()), GO, op.id());
        yield "true";
      }
      default -> throw new IllegalArgumentException("cannot call " + op);
    };
  }

  private boolean until(BooleanSupplier condition, long minutes) {
    if (minutes > 0) {
      return steps.until(condition, Duration.ofMinutes(minutes));
    }
    steps.until(condition);
    return true;
  }

  private Request.Taken<?, ?> requestOf(Op op) {
    return (Request.Taken<?, ?>) results.get(op.name());
  }

  private static String userIn(Map<String, String> headers) {
    return headers.getOrDefault("user", "nobody");
  }
}
