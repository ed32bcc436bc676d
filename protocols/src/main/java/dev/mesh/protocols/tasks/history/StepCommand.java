package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * What a handler adds to the history of its task. A command has no effect if the history has its
 * entry already, so it may be repeated.
 */
public sealed interface StepCommand {
  /** The most bytes that the ledger adds to the entry of a child or a timer. */
  int START_BYTES = 400;

  int STORE = 1;
  int START_TIMER = 2;
  int START_CHILD = 3;
  int REFUSE_CHILD = 4;
  int STORE_TIMED = 5;
  int START_OWNED_CHILD = 6;

  /**
   * Stores a value under a name that is {@link EntryKind#isStoredByHandler}.
   *
   * @param tookMillis the length of the step's last try; 0 if it is unknown, as below level 4
   */
  record Store(String name, Bytes value, long tookMillis) implements StepCommand {
    /** Says that the first step may have had an effect. */
    public static final Store BEGUN = new Store(EntryKind.BEGUN.entry(), Bytes.EMPTY);

    /** Marks a history as exact. An exact run sends it in place of {@link #BEGUN}. */
    public static final Store EXACT = new Store(EntryNames.EXACT, Bytes.utf8("true"));

    /** Says that steps of the run may still work. From level 2 on. */
    public static final Store WORKING = new Store(EntryKind.WORKING.entry(), Bytes.EMPTY);

    /** Says that the handler stands still until all steps of the next note have ended. */
    public static final Store AWAITS_ALL = WORKING.withValue(Bytes.utf8("all"));

    /** Ends the last report of an exact task that has failed, and has left nothing behind. */
    public static final Store SETTLED = new Store(EntryKind.SETTLED.entry(), Bytes.EMPTY);

    /** Ends the last report of an exact task that was stopped, and has left nothing behind. */
    public static final Store SETTLED_CANCEL = SETTLED.withValue(Bytes.utf8("cancelled"));

    public Store(String name, Bytes value) {
      this(name, value, 0);
    }

    public Store withValue(Bytes other) {
      return new Store(name, other, tookMillis);
    }

    /** Returns the requests {@link EntryKind#LATE_RESULT} of a report, each with its value. */
    public static List<Store> lateResultsIn(List<StepCommand> report) {
      Map<String, Store> byName = new LinkedHashMap<>();
      for (StepCommand command : report) {
        if (command instanceof Store it) {
          byName.put(it.name(), it);
        }
      }
      return byName.values().stream()
          .filter(it -> EntryKind.LATE_RESULT.matches(it.name()))
          .map(it -> {
            Store result = byName.getOrDefault(EntryKind.LATE_RESULT.subjectOf(it.name()), it);
            return new Store(it.name(), result.value(), result.tookMillis());
          })
          .toList();
    }

    /** Returns tags after this command has set or removed one, see {@link #isTag}. */
    public Tags addTo(Tags tags) {
      return EntryKind.UNTAG.matches(name)
          ? tags.minus(EntryKind.UNTAG.subjectOf(name))
          : tags.plus(EntryKind.TAG.subjectOf(name), value.asUtf8());
    }
  }

  /** Starts a timer, whose end becomes the entry {@code name}. */
  record StartTimer(String name, long millis, String note) implements StepCommand {}

  /**
   * Submits a child, whose result becomes the entry {@code name}.
   *
   * @param check see {@link Started.Child}
   * @param isOwned true for an attached child, and from level 5 on for one that is detached only by
   *     {@code uncancellable} in a task with a {@link FixMark}
   * @param notification the task that reports the end of the child to a URL
   */
  record StartChild(
      String name,
      String check,
      boolean isDetached,
      boolean isOwned,
      TaskContent content,
      Optional<TaskContent> notification)
      implements StepCommand {
    public StartChild(
        String name,
        String check,
        boolean isDetached,
        TaskContent content,
        Optional<TaskContent> notification) {
      this(name, check, isDetached, !isDetached, content, notification);
    }

    public StartChild owned() {
      return new StartChild(name, check, isDetached, true, content, notification);
    }

    private static StartChild readFrom(BinaryReader in) {
      return new StartChild(
          in.text(),
          in.text(),
          in.flag(),
          TaskContent.readChecked(in),
          in.optional(TaskContent::readChecked));
    }
  }

  /** Records a child that the mesh does not accept. For the handler, that child has failed. */
  record RefuseChild(String name, String check, String why) implements StepCommand {}

  String name();

  /** Returns the kind that {@link #name} has: that of a timer or a child for its start. */
  default EntryKind kind() {
    return EntryKind.of(name());
  }

  default boolean isNote() {
    return kind().isNote();
  }

  /** Returns whether the command answers a request, with a value or with a rejection. */
  default boolean isReply() {
    return EntryKind.REPLY.matches(name()) || EntryKind.REJECTED.matches(name());
  }

  /** Returns whether the value goes to somebody else, so that the entry stays empty. */
  default boolean passesValueOn() {
    return isReply() || EntryKind.SEND.matches(name());
  }

  default boolean isChunk() {
    return EntryKind.CHUNK.matches(name());
  }

  default boolean isTag() {
    return EntryKind.TAG.matches(name()) || EntryKind.UNTAG.matches(name());
  }

  /** Returns the name of the entry that the command adds. */
  default String entry() {
    return this instanceof Store ? name() : EntryKind.START.entry(name());
  }

  /** Returns at least the size of the entry that the command adds. */
  default int entryBytes() {
    if (this instanceof Store it) {
      return it.name().length() + (passesValueOn() ? 0 : it.value().length());
    }
    return START_BYTES + (this instanceof StartTimer it ? it.note().length() : 0);
  }

  /** Returns the approximate size of the binary form. */
  default int bytes() {
    if (this instanceof Store it) {
      return it.name().length() + it.value().length();
    }
    return entryBytes() + (this instanceof StartChild it ? it.content().length() : 0);
  }

  /** Returns at least the size of the binary form. */
  default int encodedBytes() {
    int fields = 32 + name().length();
    if (this instanceof Store it) {
      return fields + it.value().length();
    } else if (this instanceof StartTimer it) {
      return fields + Bytes.utf8(it.note()).length();
    } else if (this instanceof RefuseChild it) {
      return fields + it.check().length() + Bytes.utf8(it.why()).length();
    }
    StartChild it = (StartChild) this;
    return fields
        + it.check().length()
        + it.content().length()
        + it.notification().map(task -> 16 + task.length()).orElse(0);
  }

  /** Returns at least the size of the binary forms. */
  static int bytes(List<StepCommand> commands) {
    int sum = 0;
    for (StepCommand command : commands) {
      sum += command.encodedBytes();
    }
    return sum;
  }

  /** Splits commands into runs of at most {@code max}. A larger command is a run of its own. */
  static List<List<StepCommand>> split(
      List<StepCommand> commands, ToLongFunction<StepCommand> size, long max) {
    List<List<StepCommand>> runs = new ArrayList<>(1);
    int first = 0;
    long sum = 0;
    for (int i = 0; i < commands.size(); i++) {
      long more = size.applyAsLong(commands.get(i));
      if (i > first && sum + more > max) {
        runs.add(commands.subList(first, i));
        first = i;
        sum = 0;
      }
      sum += more;
    }
    runs.add(commands.subList(first, commands.size()));
    return runs;
  }

  /** Returns whether there are commands, and all of them are notes. */
  static boolean areOnlyNotes(List<StepCommand> commands) {
    for (StepCommand command : commands) {
      if (!command.isNote()) {
        return false;
      }
    }
    return !commands.isEmpty();
  }

  /**
   * Moves the chunks, checkpoints and outcomes of steps in front of the child at a position, so
   * that they are stored even if that child has to wait. A step begins only when all earlier
   * commands are stored, so such a step has begun before the child.
   */
  static List<StepCommand> withStepsBefore(int child, List<StepCommand> commands) {
    List<StepCommand> all = new ArrayList<>(commands);
    all.subList(child, all.size()).sort(Comparator.comparing(it -> !isOutcomeOfStep(it)));
    return all;
  }

  private static boolean isOutcomeOfStep(StepCommand command) {
    return command instanceof Store
        && (command.kind() == EntryKind.STEP
            || command.isChunk()
            || command.kind() == EntryKind.CHECKPOINTS
            || EntryKind.UNSEEN.matches(command.name()));
  }

  default void writeTo(BinaryWriter out) {
    switch (this) {
      case Store it when it.tookMillis() != 0 ->
          out.u8(STORE_TIMED).text(it.name()).bytes(it.value()).i64(it.tookMillis());
      case Store it -> out.u8(STORE).text(it.name()).bytes(it.value());
      case StartTimer it -> out.u8(START_TIMER).text(it.name()).i64(it.millis()).text(it.note());
      case StartChild it -> {
        out.u8(it.isDetached() && it.isOwned() ? START_OWNED_CHILD : START_CHILD)
            .text(it.name())
            .text(it.check())
            .flag(it.isDetached());
        it.content().writeTo(out);
        out.optional(it.notification(), TaskContent::writeTo);
      }
      case RefuseChild it -> out.u8(REFUSE_CHILD).text(it.name()).text(it.check()).text(it.why());
    }
  }

  static StepCommand readFrom(BinaryReader in) {
    int code = in.u8();
    return switch (code) {
      case STORE -> new Store(in.text(), in.bytes());
      case STORE_TIMED -> new Store(in.text(), in.bytes(), in.i64());
      case START_TIMER -> new StartTimer(in.text(), in.i64(), in.text());
      case START_CHILD -> StartChild.readFrom(in);
      case START_OWNED_CHILD -> StartChild.readFrom(in).owned();
      case REFUSE_CHILD -> new RefuseChild(in.text(), in.text(), in.text());
      default ->
          throw new BinaryReader.MalformedException("a command has the unknown kind " + code);
    };
  }
}
