package dev.mesh.testkit.workflow;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A statement of the small language in which the simulation and the suite of histories write their
 * workflows. The manual's histories.md defines it.
 *
 * @param id unique in a program; also the name of a step, a child, a timer or a race. Under a typed
 *     kind, {@code X.2} is the second call with the name {@code X}. {@code X~ID} is the call {@code
 *     X} with an id
 * @param name of a signal or a version, the call that a {@code draw} makes, or the id that a {@code
 *     get} refers to
 * @param minutes of a sleep, a timer, a time-out, or the pause between the tries of a step
 * @param fails how many times a step fails before it succeeds
 * @param other the second block of a statement, or the undo of a step or a child
 * @param emits how many chunks each try of a step emits
 * @param large whether the result of a step, or a payload, is a large value
 */
@JsonInclude(JsonInclude.Include.NON_DEFAULT)
record Op(
    Verb op,
    String id,
    String name,
    long minutes,
    int fails,
    int retries,
    Flag flag,
    List<Op> body,
    List<Op> other,
    int emits,
    boolean large) {
  /** The retries of a step that leaves them, and their pauses, to its typed kind. */
  static final int OF_KIND = -1;

  enum Verb {
    STEP,
    SLEEP,
    TIMER,
    SIGNAL,
    SIGNAL_WITHIN,
    DRAIN,
    RUN,
    CHILD,
    START,
    GET,
    ALL,
    FIRST,
    TRY,
    UNCANCELLABLE,
    VERSION,
    IF,
    PUBLISH,
    EMIT,
    TAG,
    REPLY,
    VOTE,
    DRAW,
    KEY_STATE,
    SET_KEY_STATE,
    GIVE_UP,
    CANCEL,
    SEND,
    UNWIND,
    DROP_UNDOS,
    DROP_UNDO,
    WAS,
    CHILD_ID,
    RESULT_OF,
    WINNER,
    ATTEMPT,
    UNTAG,
    RETIRE,
    REPLAYING,
    LISTEN,
    CLOSE,
    UNTIL,
    REJECT,
    SENDER,
    LAST_SENDER,
    SIGNAL_TASK,
    CANCEL_TASK,
    SIGNAL_OR_START,
    /** Only other libraries have branches. */
    BRANCHES,
    CONTINUE,
    FAIL
  }

  enum Flag {
    /** The failure of a step is permanent. */
    PERMANENT,
    /** The step has a final failure. */
    FINAL,
    /** The step starts at most once. */
    ONCE,
    /** The type of a step's result has another name for its field. */
    RENAMED,
    /** The result of a step is a {@code byte[]}. */
    BYTES,
    /** Each try of a step saves a checkpoint. */
    RESUMABLE,
    /** Each try of a step asks for its idempotency key and its number. */
    ASKS,
    /** The failure of a step names its pause. */
    RETRY_AFTER,
    /** The step names its exception as one that is not retried. */
    NOT_RETRIED,
    /** The step has a heartbeat time-out, and gives a heartbeat. */
    BEATS,
    DETACHED,
    /** The child has a task id of its own. */
    OWN_ID,
    /** A {@code try} throws the failure again after its {@code other} block. */
    RETHROWS
  }

  Op {
    body = body == null ? List.of() : List.copyOf(body);
    other = other == null ? List.of() : List.copyOf(other);
  }

  static Op of(Verb op, String id) {
    return new Op(op, id, null, 0, 0, 0, null, List.of(), List.of(), 0, false);
  }

  Op withId(String next) {
    return new Op(op, next, name, minutes, fails, retries, flag, body, other, emits, large);
  }

  Op named(String next) {
    return new Op(op, id, next, minutes, fails, retries, flag, body, other, emits, large);
  }

  Op lasting(long next) {
    return new Op(op, id, name, next, fails, retries, flag, body, other, emits, large);
  }

  Op failing(int times, int nextRetries) {
    return new Op(op, id, name, minutes, times, nextRetries, flag, body, other, emits, large);
  }

  Op with(Flag next) {
    return new Op(op, id, name, minutes, fails, retries, next, body, other, emits, large);
  }

  Op with(List<Op> nextBody, List<Op> nextOther) {
    return new Op(op, id, name, minutes, fails, retries, flag, nextBody, nextOther, emits, large);
  }

  Op sending(int chunks, boolean isLarge) {
    return new Op(op, id, name, minutes, fails, retries, flag, body, other, chunks, isLarge);
  }

  /** Returns the name that the handler gives to this call. */
  String callName() {
    return id.replaceFirst("~.*|\\.\\d+$", "");
  }

  /** Returns the id of the drawn call that has this entry, in an exact run or in any other. */
  static String drawnIdOf(String entry) {
    return entry.replace('~', '.');
  }

  Optional<String> callId() {
    return Stream.of(id.split("~", 2)).skip(1).findFirst();
  }

  /** Returns whether no automatic retry of the task may run this step again after its failure. */
  boolean failsForGood() {
    return flag == Flag.PERMANENT || flag == Flag.FINAL || flag == Flag.ONCE;
  }

  /** Returns whether the body is the program of another task, or of a fresh start. */
  boolean hasOwnPart() {
    return op == Verb.RUN || op == Verb.CHILD || op == Verb.CONTINUE;
  }

  /** Returns these statements and all statements inside them. */
  static Stream<Op> all(List<Op> ops) {
    return ops.stream()
        .flatMap(it -> Stream.of(Stream.of(it), all(it.body), all(it.other)).flatMap(each -> each));
  }

  static String describe(List<Op> ops) {
    return ops.stream().map(Op::toString).collect(Collectors.joining("; "));
  }

  @Override
  public String toString() {
    return Stream.of(
            op,
            id,
            name,
            flag,
            minutes > 0 ? minutes + "m" : null,
            fails > 0 || retries != 0 ? fails + "/" + retries : null,
            emits > 0 ? "emits " + emits : null,
            large ? "large" : null,
            body.isEmpty() ? null : "{" + describe(body) + "}",
            other.isEmpty() ? null : "else {" + describe(other) + "}")
        .filter(Objects::nonNull)
        .map(Object::toString)
        .collect(Collectors.joining(" "));
  }
}
