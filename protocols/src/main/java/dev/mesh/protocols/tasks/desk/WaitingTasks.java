package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Auction;
import dev.mesh.protocols.placement.AuctionWeights;
import dev.mesh.protocols.placement.Candidate;
import dev.mesh.protocols.placement.CapabilityPlacement;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.PlacementRule;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Requirement.Way;
import dev.mesh.protocols.tasks.Call.Wanted;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * The queue of tasks that wait for a worker, and the choice of that worker. There is a separate
 * queue, called a line, for each {@link Requirement}, so a task that no worker can run does not
 * block others.
 *
 * <p>A line is ordered by the time of submission, minus {@value #MILLIS_PER_PRIORITY} ms for each
 * level of priority. Higher priorities therefore go first, and tasks with a low priority do not
 * starve.
 */
final class WaitingTasks {
  private static final long MILLIS_PER_PRIORITY = 10_000;

  private static final PlacementRule AUCTION = new Auction(AuctionWeights.DEFAULT);
  private static final PlacementRule CAPABILITY = new CapabilityPlacement();

  private record Waiting(String id, Requirement requirement, long place, long order) {}

  private static final Comparator<Waiting> BY_PLACE =
      Comparator.comparingLong(Waiting::place).thenComparingLong(Waiting::order);

  /** A queue of tasks that the same workers can run. */
  private static final class Line {
    final PlacementRule rule;
    final List<Candidate<WorkerAccount>> candidates;
    final PriorityQueue<Waiting> tasks = new PriorityQueue<>(BY_PLACE);

    Line(PlacementRule rule, List<Candidate<WorkerAccount>> candidates) {
      this.rule = rule;
      this.candidates = candidates;
    }
  }

  /**
   * Identifies a line. Tasks that are placed by hash have one line for each worker that owns task
   * ids on the hash ring.
   */
  private record LineKey(Requirement requirement, Optional<WorkerAccount> owner) {}

  /**
   * Empty lines are dropped when there are more than {@code 2 * n + MORE_LINES} lines, where n is
   * the number of lines after the last cleanup.
   */
  private static final int MORE_LINES = 1_000;

  private final Map<LineKey, Line> lines = new HashMap<>();

  /** The requirements by their binary form. */
  private final Map<Bytes, Requirement> requirements = new HashMap<>();

  private final Map<Requirement, List<Candidate<WorkerAccount>>> able = new HashMap<>();
  private final Predicate<String> isPaused;
  private Collection<WorkerAccount> workers = List.of();
  private HashPlacement ring;
  private int maxLines = MORE_LINES;

  /**
   * @param isPaused returns whether a kind is paused, so that its tasks must not get a worker
   */
  WaitingTasks(HashPlacement ring, Predicate<String> isPaused) {
    this.isPaused = isPaused;
    this.ring = ring;
  }

  /**
   * Rebuilds the lines. Call this after workers have joined, left or changed their offers, and
   * after a kind was paused or resumed.
   */
  void updateWorkers(Collection<WorkerAccount> present, HashPlacement newRing) {
    workers = List.copyOf(present);
    ring = newRing;
    List<Waiting> all = new ArrayList<>();
    lines.values().forEach(line -> all.addAll(line.tasks));
    lines.clear();
    able.clear();
    requirements.clear();
    all.forEach(task -> line(task.id(), task.requirement()).tasks.add(task));
    maxLines = 2 * lines.size() + MORE_LINES;
  }

  void add(TaskRecord task, TaskSpec spec) {
    Requirement requirement = requirement(spec.requirement());
    line(task.id(), requirement)
        .tasks
        .add(new Waiting(task.id(), requirement, place(task, spec), task.order()));
  }

  /** Returns the place of a task in its line. Tasks with a lower place go first. */
  static long place(TaskRecord task, TaskSpec spec) {
    return task.submittedAt() - spec.priority() * MILLIS_PER_PRIORITY;
  }

  /**
   * Chooses the worker for a new task. Returns empty if other tasks wait in its line, or no worker
   * has room.
   */
  Optional<WorkerAccount> choose(String id, Bytes requirement) {
    Line line = line(id, requirement(requirement));
    return line.tasks.isEmpty() ? line.rule.choose(id, line.candidates) : Optional.empty();
  }

  /** Returns whether a worker other than {@code holder} could start the task at once. */
  boolean canStartElsewhere(String id, Bytes requirement, WorkerAccount holder) {
    Line line = line(id, requirement(requirement));
    return line.rule != ring
        && line.candidates.stream()
            .map(Candidate::bidder)
            .anyMatch(worker -> worker != holder && worker.hasFreeSlot());
  }

  /**
   * Assigns tasks to workers in order, until no worker has room for any waiting task.
   *
   * @param stillWaits returns false for a task that no longer waits for a worker
   * @param award a function that awards a task to a worker and reserves room at that worker. If the
   *     task's limit is reached, the function lets the task wait instead
   */
  void assign(Predicate<String> stillWaits, BiConsumer<String, WorkerAccount> award) {
    if (lines.size() > maxLines) {
      updateWorkers(workers, ring);
    }
    List<Line> open = new ArrayList<>(lines.values());
    while (!open.isEmpty()) {
      open.removeIf(line -> !hasTask(line, stillWaits));
      Optional<Line> first =
          open.stream().min(Comparator.comparing(line -> line.tasks.peek(), BY_PLACE));
      if (first.isPresent()) {
        Line line = first.get();
        String id = line.tasks.peek().id();
        Optional<WorkerAccount> worker = line.rule.choose(id, line.candidates);
        if (worker.isPresent()) {
          line.tasks.remove();
          award.accept(id, worker.get());
        } else {
          open.remove(line);
        }
      }
    }
  }

  /**
   * Removes the first task that a program outside the mesh wants, and returns its id.
   *
   * @param stillWaits returns false for a task that no longer waits for a worker
   */
  Optional<String> take(Wanted wanted, Predicate<String> stillWaits) {
    return lines.entrySet().stream()
        .filter(it -> wanted.accepts(it.getKey().requirement()))
        .filter(it -> !isPaused.test(it.getKey().requirement().kind()))
        .map(Map.Entry::getValue)
        .filter(line -> hasTask(line, stillWaits))
        .min(Comparator.comparing(line -> line.tasks.peek(), BY_PLACE))
        .map(line -> line.tasks.remove().id());
  }

  /**
   * Removes a task from its line unless its kind is paused. Returns whether the task was removed.
   */
  boolean remove(String id, Bytes requirement) {
    Requirement wanted = requirement(requirement);
    return !isPaused.test(wanted.kind())
        && line(id, wanted).tasks.removeIf(task -> task.id().equals(id));
  }

  private static boolean hasTask(Line line, Predicate<String> stillWaits) {
    while (!line.tasks.isEmpty() && !stillWaits.test(line.tasks.peek().id())) {
      line.tasks.remove();
    }
    return !line.tasks.isEmpty();
  }

  private Line line(String id, Requirement requirement) {
    List<Candidate<WorkerAccount>> candidates =
        able.computeIfAbsent(
            requirement,
            any ->
                isPaused.test(requirement.kind())
                    ? List.of()
                    : Candidate.among(workers, requirement));
    Optional<WorkerAccount> owner =
        requirement.way() == Way.HASH ? ring.owner(id, candidates) : Optional.empty();
    return lines.computeIfAbsent(
        new LineKey(requirement, owner), any -> new Line(rule(requirement.way()), candidates));
  }

  /**
   * Reads a requirement. The cache key is a copy of the bytes, because the original slice would
   * keep a whole message in memory.
   */
  private Requirement requirement(Bytes bytes) {
    Requirement known = requirements.get(bytes);
    if (known == null) {
      known = Requirement.fromBytes(bytes);
      requirements.put(Bytes.wrap(bytes.toArray()), known);
    }
    return known;
  }

  private PlacementRule rule(Way way) {
    return switch (way) {
      case AUCTION -> AUCTION;
      case CAPABILITY -> CAPABILITY;
      case HASH -> ring;
    };
  }

  /** Returns the reason why a task waits, as a text for users. */
  String why(String id, Bytes requirement) {
    Requirement wanted = requirement(requirement);
    String kind = wanted.kind();
    Line line = line(id, wanted);
    if (isPaused.test(kind)) {
      return "kind '" + kind + "' is paused until it is resumed";
    } else if (line.candidates.isEmpty()) {
      return Candidate.whyNone(workers, wanted);
    } else if (line.rule == ring) {
      return "peer "
          + ring.owner(id, line.candidates).map(WorkerAccount::peer).orElseThrow()
          + ", to which the task belongs by hash, is busy";
    } else if (line.candidates.size() == 1) {
      return "peer "
          + line.candidates.get(0).bidder().peer()
          + ", the only one that can run it, is busy";
    }
    return "all " + line.candidates.size() + " peers that can run it are busy";
  }
}
