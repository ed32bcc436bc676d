package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What the handler of a task does. The task's payload names its plan and its generation. */
final class Plan {
  static final String WORK = "work";

  /** The team of the kind {@link #OTHER}, once an operator has named it. */
  static final String TEAM = "os";

  static final String OTHER = TEAM + ".gc";

  /** The kind that only programs outside the mesh run. */
  static final String OUTSIDE = "outside";

  /** The kind that has no worker until all other tasks have ended. */
  static final String ORPHAN = "orphan";

  static final String NOTIFY = "notify";

  /** The kind of the tasks that stand for children with a key in their parents' ledgers. */
  static final String PROXY = "keyed-child";

  static final int ENDLESS = Integer.MAX_VALUE;

  /** The calls of a handler. The comments say what the amount of an {@link Action} means. */
  enum Verb {
    /** The size of the result. */
    STEP,
    /** The number of steps. */
    PARALLEL_STEPS,
    /** The pause before the step's retry. */
    RETRIED_STEP,
    /** The size of the state. */
    PUBLISH,
    /** The number of chunks, outside any step. */
    EMIT,
    /** None. */
    TAG,
    /** The duration. */
    SLEEP,
    /** The time-out; 0 for none. */
    TAKE_SIGNAL,
    /** The number of children. */
    START_CHILDREN,
    /** The number of children. */
    RUN_CHILDREN
  }

  record Action(Verb verb, int amount) {}

  /** What goes wrong in a run. */
  enum Flaw {
    NONE,
    FAILS_SOMETIMES,
    FAILS_PERMANENTLY_ONCE,
    /** Some runs end only when their time-out stops them. */
    HANGS,
    /** The first peer and the first program have the wrong code. */
    UNFIT_WORKER,
    /** All workers have the wrong code. */
    UNFIT_CODE
  }

  final int number;

  /** The number in the id of the task or of its oldest ancestor. */
  final int root;

  /** The number of ancestors. */
  final int depth;

  final List<Action> actions = new ArrayList<>();
  TaskSpec spec;
  Optional<String> key = Optional.empty();

  /** Whether the task or one of its ancestors has a key. */
  boolean isUnderKey;

  /** The payload of the first generation, which may be the reference of a large value. */
  Bytes firstPayload;

  int paddingBytes;
  int resultBytes;
  long runMillis;
  Flaw flaw = Flaw.NONE;

  /** How often the task continues as new. */
  int continuations;

  boolean isDetached;

  /** Whether the handler goes on after a child has failed. */
  boolean catchesFailures;

  /** Whether the steps emit chunks. */
  boolean streams;

  /** Whether the handler replies to the signals that it takes. */
  boolean replies;

  Plan(int number, int root, int depth) {
    this.number = number;
    this.root = root;
    this.depth = depth;
  }

  Bytes payload(int generation) {
    return Bytes.utf8(number + "/" + generation + "/" + ".".repeat(paddingBytes));
  }

  TaskContent content() {
    return TaskContent.of(spec, firstPayload);
  }
}
