package dev.mesh.testkit.workflow;

import dev.mesh.testkit.workflow.Op.Flag;
import dev.mesh.testkit.workflow.Op.Verb;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Draws programs, and the changes that a deploy makes to them. */
final class Programs {
  static final List<String> SIGNALS = List.of("go", "stop");
  static final String NEW_VERSION = "deployed";
  static final int MAX_MINUTES = 100_000;

  private static final int DEPTH = 2;

  enum Change {
    ADD,
    REMOVE,
    SWAP,
    RENAME,
    RENAME_FIELD
  }

  /**
   * A changed program.
   *
   * @param anchor the first statement of the old program that the change concerns
   */
  record Deploy(List<Op> program, Change change, Op anchor, boolean isVersioned) {}

  private final SplittableRandom random;

  /** Whether programs may use calls that only Java has. */
  private final boolean isForJava;

  /** Whether programs may use what only typed kinds have. */
  private final boolean isTyped;

  /** Whether programs may draw values, and have steps that must not be repeated. */
  private final boolean hasCallsOf05;

  /** Few programs have large values, because those take time. */
  private final boolean hasLargeValues;

  /**
   * The ids of the calls that a deploy must leave in their places: signals that get a reply, and
   * calls that share a name, which only their order tells apart.
   */
  private final Set<String> pinned = new HashSet<>();

  /** Whether a loop of steps may start them all before it waits. */
  boolean hasParallelLoops;

  private int ids;

  Programs(SplittableRandom random, boolean isForJava, boolean isTyped, boolean hasCallsOf05) {
    this.hasCallsOf05 = hasCallsOf05;
    this.isTyped = isTyped;
    this.random = random;
    this.isForJava = isForJava;
    this.hasLargeValues = random.nextInt(16) == 0;
  }

  List<Op> program() {
    List<Op> ops = new ArrayList<>(part(DEPTH, true));
    switch (random.nextInt(8)) {
      case 0 -> ops.add(op(Verb.CONTINUE).sending(0, isLarge()).with(part(1, true), List.of()));
      case 1, 2 -> ops.add(signal(Verb.DRAIN).lasting(random.nextInt(2) * minutes()));
      default -> {}
    }
    return ops;
  }

  /** Returns the program of a task, which mostly has a clean-up. */
  private List<Op> part(int depth, boolean isRoot) {
    List<Op> body = block(depth, isRoot, 1 + random.nextInt(isRoot ? 4 : 2));
    if (random.nextInt(3) == 0) {
      return body;
    }
    List<Op> cleanup = block(0, isRoot, 1);
    Op handler =
        op(Verb.TRY)
            .with(
                body,
                random.nextBoolean()
                    ? cleanup
                    : List.of(op(Verb.UNCANCELLABLE).with(cleanup, List.of())));
    return List.of(handler.with(random.nextBoolean() ? Flag.RETHROWS : null));
  }

  private List<Op> block(int depth, boolean isRoot, int length) {
    List<Op> ops = new ArrayList<>();
    for (int i = 0; i < length; i++) {
      switch (random.nextInt(12)) {
        case 0 -> ops.add(op(Verb.EMIT));
        case 1, 2 -> ops.add(op(Verb.TAG).named("t" + random.nextInt(2)));
        default -> {}
      }
      if (hasCallsOf05 && random.nextInt(3) == 0) {
        ops.add(op(Verb.DRAW).named(oneOf(new String[] {"now", "uuid", "random"}, random)));
      }
      ops.addAll(
          isTyped && random.nextInt(8) == 0 ? loop(depth, isRoot) : statements(depth, isRoot));
    }
    return ops;
  }

  private List<Op> inner(int depth, boolean isRoot) {
    return block(depth - 1, isRoot, 1 + random.nextInt(2));
  }

  private List<Op> statements(int depth, boolean isRoot) {
    return switch (random.nextInt(depth == 0 ? 6 : 18)) {
      case 0, 1, 2 -> List.of(step());
      case 3 ->
          Stream.generate(() -> apart(op(Verb.SLEEP).lasting(minutes()), isRoot))
              .limit(1 + random.nextInt(2))
              .flatMap(List::stream)
              .toList();
      case 4 -> isRoot ? request() : List.of(step());
      case 5 ->
          isRoot
              ? apart(signal(Verb.SIGNAL_WITHIN).lasting(minutes()), true)
              : List.of(op(Verb.PUBLISH));
      case 6 -> List.of(child(isForJava ? Verb.RUN : Verb.CHILD, depth));
      case 7 -> List.of(random.nextInt(4) == 0 ? vote() : child(Verb.CHILD, depth));
      case 8, 9 ->
          List.of(op(Verb.ALL).with(List.of(work(depth), work(depth), work(depth)), List.of()));
      case 10 -> List.of(race(work(depth), depth, isRoot));
      case 11 -> startedEarly(depth, isRoot);
      case 12 -> List.of(op(Verb.UNCANCELLABLE).with(inner(depth, isRoot), List.of()));
      case 13, 14 -> List.of(op(Verb.TRY).with(inner(depth, isRoot), inner(depth, isRoot)));
      case 15 ->
          List.of(
              op(Verb.TRY)
                  .with(
                      List.of(step().failing(1 + random.nextInt(2), 0)),
                      List.of(op(Verb.SLEEP).lasting(minutes())))
                  .with(Flag.RETHROWS),
              step());
      case 16 ->
          List.of(
              op(Verb.VERSION)
                  .named("v" + random.nextInt(2))
                  .with(inner(depth, isRoot), List.of(op(Verb.FAIL))));
      default ->
          List.of(op(Verb.IF).with(inner(depth, isRoot), inner(depth, isRoot)), op(Verb.PUBLISH));
    };
  }

  /** Returns calls of one sort that all have the same name. */
  private List<Op> loop(int depth, boolean isRoot) {
    Supplier<Op> calls =
        switch (random.nextInt(depth == 0 ? 3 : 7)) {
          case 0, 1 -> this::step;
          case 2 -> () -> op(Verb.TIMER).lasting(minutes());
          case 3 -> () -> child(Verb.CHILD, depth);
          case 4 -> () -> child(Verb.RUN, depth);
          case 5 -> this::vote;
          default -> () -> race(work(depth), depth, isRoot);
        };
    List<Op> ops = new ArrayList<>(List.of(calls.get()));
    for (int left = random.nextInt(2); left >= 0; left--) {
      ops.add(calls.get().withId(ops.get(0).id() + "." + (ops.size() + 1)));
    }
    ops.forEach(it -> pinned.add(it.id()));
    if (hasParallelLoops && ops.get(0).op() == Verb.STEP && random.nextBoolean()) {
      Op all = op(Verb.ALL).with(ops, List.of());
      pinned.add(all.id());
      return List.of(all);
    }
    return ops;
  }

  /** Of two timers without a name and with nothing between them, each can pass for the other. */
  private List<Op> apart(Op timer, boolean isRoot) {
    return List.of(
        timer, isRoot && random.nextBoolean() ? signal(Verb.SIGNAL) : step().failing(0, 0));
  }

  private List<Op> startedEarly(int depth, boolean isRoot) {
    Op early = work(depth);
    List<Op> ops = new ArrayList<>(List.of(op(Verb.START).with(List.of(early), List.of())));
    ops.addAll(inner(depth, isRoot));
    Op get = op(Verb.GET).named(early.id());
    switch (random.nextInt(4)) {
      case 0 -> ops.add(race(get, depth, isRoot));
      case 1, 2 -> ops.add(get);
      default -> {}
    }
    return ops;
  }

  private Op race(Op one, int depth, boolean isRoot) {
    List<Op> items = new ArrayList<>(List.of(one, op(Verb.TIMER).lasting(minutes())));
    items.add(
        random.nextInt(3), isRoot && random.nextBoolean() ? signal(Verb.SIGNAL) : work(depth));
    return op(Verb.FIRST).with(items, List.of());
  }

  private List<Op> request() {
    Op signal = signal(Verb.SIGNAL);
    if (random.nextInt(3) == 0) {
      return List.of(signal);
    }
    pinned.add(signal.id());
    Op reply = op(Verb.REPLY).named(signal.id());
    return random.nextBoolean() ? List.of(signal, reply) : List.of(signal, step(), reply);
  }

  private Op vote() {
    return op(Verb.VOTE).lasting(1 + minutes() / 10);
  }

  private boolean isLarge() {
    return hasLargeValues && random.nextInt(3) == 0;
  }

  /** Returns a program without what peers of 0.3 lack. */
  static List<Op> forOldPeers(List<Op> ops) {
    return ops.stream()
        .filter(it -> !Set.of(Verb.EMIT, Verb.TAG, Verb.REPLY).contains(it.op()))
        .map(it -> it.op() == Verb.VOTE ? Op.of(Verb.STEP, it.id()) : it)
        .map(it -> it.sending(0, false).with(forOldPeers(it.body()), forOldPeers(it.other())))
        .toList();
  }

  private Op work(int depth) {
    if (random.nextInt(12) == 0) {
      return vote();
    }
    return random.nextBoolean()
        ? step()
        : child(Verb.CHILD, depth).with(random.nextInt(4) == 0 ? Flag.DETACHED : null);
  }

  private Op child(Verb type, int depth) {
    List<Op> body = new ArrayList<>(part(random.nextInt(4) == 0 ? depth - 1 : 0, false));
    if (random.nextInt(8) == 0) {
      body.add(op(Verb.FAIL));
    }
    return op(type).sending(0, isLarge()).with(body, List.of());
  }

  private Op step() {
    Op step = op(Verb.STEP).sending(Math.max(0, random.nextInt(6) - 2), isLarge());
    if (hasCallsOf05 && random.nextInt(4) == 0) {
      return random.nextBoolean()
          ? step.failing(random.nextInt(3), random.nextInt(2)).with(Flag.FINAL)
          : step.failing(random.nextInt(3) / 2, 0).with(Flag.ONCE);
    } else if (isTyped && random.nextInt(3) == 0) {
      return step.failing(Math.max(0, random.nextInt(8) - 3), Op.OF_KIND)
          .with(oneOf(new Flag[] {null, Flag.BYTES, Flag.RESUMABLE}, random));
    }
    return switch (random.nextInt(12)) {
      case 0 -> step.failing(1, 0);
      case 1 -> step.failing(random.nextInt(4), 2).lasting(minutes());
      case 2 -> step.failing(2 + random.nextInt(6), 1).lasting(minutes());
      case 3 -> step.failing(1 + random.nextInt(3), random.nextInt(2)).with(Flag.PERMANENT);
      default -> step;
    };
  }

  private Op signal(Verb type) {
    return op(type).named(SIGNALS.get(random.nextInt(4) / 3));
  }

  static <T> T oneOf(T[] values, SplittableRandom random) {
    return values[random.nextInt(values.length)];
  }

  private long minutes() {
    return 1L + random.nextInt(random.nextBoolean() ? 100 : MAX_MINUTES);
  }

  private Op op(Verb type) {
    return Op.of(type, "n" + ++ids);
  }

  // ---- deploys

  /** Changes one statement of the first task. */
  Deploy change(List<Op> program) {
    // Calls without a name are the hardest to tell apart, so many deploys look for one to remove.
    for (int looks = random.nextInt(3) == 0 ? 20 : 0; ; looks--) {
      List<List<Op>> blocks = new ArrayList<>();
      addBlocks(program, blocks);
      List<Op> block = blocks.get(random.nextInt(blocks.size()));
      int index = random.nextInt(block.size());
      Change change = looks > 0 ? Change.REMOVE : oneOf(Change.values(), random);
      if (looks > 0 && !hasTwin(block.get(index), blocks)) {
        continue;
      }
      List<Op> old =
          block.subList(index, Math.min(block.size(), index + (change == Change.SWAP ? 2 : 1)));
      Optional<List<Op>> next = changed(old, change);
      boolean joinsSleeps =
          change == Change.REMOVE && old.get(0).op() == Verb.SLEEP && block.size() == 1;
      if (next.isPresent() && !joinsSleeps) {
        boolean isVersioned = random.nextInt(3) == 0;
        List<Op> edited = new ArrayList<>(block.subList(0, index));
        edited.addAll(
            isVersioned
                ? List.of(op(Verb.VERSION).named(NEW_VERSION).with(next.get(), old))
                : next.get());
        edited.addAll(block.subList(index + old.size(), block.size()));
        return new Deploy(replace(program, block, edited), change, old.get(0), isVersioned);
      }
    }
  }

  private Optional<List<Op>> changed(List<Op> old, Change change) {
    Op first = old.get(0);
    boolean isMovable = old.stream().allMatch(it -> isCall(it) && !pinned.contains(it.id()));
    return Optional.ofNullable(
        switch (change) {
          case ADD -> List.of(random.nextInt(4) == 0 ? signal(Verb.SIGNAL) : step(), first);
          case REMOVE -> isMovable ? List.of() : null;
          case SWAP -> isMovable && old.size() == 2 ? List.of(old.get(1), first) : null;

          case RENAME ->
              isMovable && (first.op() == Verb.STEP || first.op() == Verb.CHILD)
                  ? List.of(first.withId("n" + ++ids))
                  : null;
          case RENAME_FIELD ->
              isForJava && first.op() == Verb.STEP && first.flag() == null
                  ? List.of(first.with(Flag.RENAMED))
                  : null;
        });
  }

  /** Returns whether a call has no name of its own, and the program has another of its kind. */
  private static boolean hasTwin(Op call, List<List<Op>> blocks) {
    return Set.of(Verb.SLEEP, Verb.SIGNAL, Verb.SIGNAL_WITHIN, Verb.RUN).contains(call.op())
        && blocks.stream()
                .flatMap(List::stream)
                .filter(it -> it.op() == call.op() && Objects.equals(it.name(), call.name()))
                .count()
            > 1;
  }

  private static boolean isCall(Op op) {
    return Set.of(
            Verb.STEP,
            Verb.SLEEP,
            Verb.SIGNAL,
            Verb.SIGNAL_WITHIN,
            Verb.RUN,
            Verb.CHILD,
            Verb.ALL,
            Verb.VOTE)
        .contains(op.op());
  }

  private static void addBlocks(List<Op> block, List<List<Op>> blocks) {
    if (!block.isEmpty()) {
      blocks.add(block);
    }
    for (Op op : block) {
      if (Set.of(Verb.TRY, Verb.UNCANCELLABLE, Verb.IF, Verb.VERSION).contains(op.op())) {
        addBlocks(op.body(), blocks);
        addBlocks(op.op() == Verb.VERSION ? List.of() : op.other(), blocks);
      }
    }
  }

  private static List<Op> replace(List<Op> ops, List<Op> block, List<Op> edited) {
    return ops.equals(block)
        ? edited
        : ops.stream()
            .map(it ->
                it.with(replace(it.body(), block, edited), replace(it.other(), block, edited)))
            .toList();
  }
}
