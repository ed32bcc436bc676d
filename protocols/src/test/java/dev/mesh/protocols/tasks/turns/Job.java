package dev.mesh.protocols.tasks.turns;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.ledger.Attempts;
import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.ledger.Predecessors;
import dev.mesh.protocols.tasks.ledger.Queueing;
import dev.mesh.protocols.tasks.ledger.Serial;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import dev.mesh.protocols.tasks.ledger.Tenant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What a drawn task is, and what its handler does. The payload is the job's number.
 *
 * @param peer the submitting peer; -1 for a child
 * @param child the child that the handler starts and awaits
 */
record Job(
    int number,
    int peer,
    String kind,
    Optional<String> key,
    Serial.Mode mode,
    long notBefore,
    long deadline,
    Optional<Tenant> tenant,
    List<Limit> limits,
    Optional<Job> child,
    boolean isChildDetached,
    boolean sleeps,
    boolean continues) {

  /** The only key with a time to live. */
  static final String FLEETING = "fleeting";

  static final long TTL_MILLIS = 700;
  static final long KEY_WAIT_MILLIS = 1_500;

  static final List<String> KEYS = List.of("a", "b", "c", FLEETING);
  static final List<String> KINDS = List.of("pay", "mail");

  /** In the order in which a task takes them. */
  static final List<Limit> LIMITS =
      List.of(
          new Limit("one", 1, 0),
          new Limit("two", 2, 0),
          new Limit("slow", 2, 300),
          new Limit("quick", 3, 200));

  /** Draws a job, and adds it and its descendants to {@code all}. */
  static Job draw(SeededRandom draws, int peer, long now, int keys, int depth, List<Job> all) {
    Optional<Job> child =
        depth < 2 && draws.chance(30)
            ? Optional.of(draw(draws, -1, now, keys, depth + 1, all))
            : Optional.empty();
    Optional<String> key =
        Optional.of(KEYS.get(KEYS.size() - 1 - draws.below(keys))).filter(any -> draws.chance(75));
    boolean hasLimits = draws.chance(25);
    Job job =
        new Job(
            all.size(),
            peer,
            draws.pick(KINDS),
            key,
            key.isPresent() && draws.chance(30)
                ? draws.pick(List.of(Serial.Mode.DEBOUNCE, Serial.Mode.SINGLETON))
                : Serial.Mode.QUEUE,
            draws.chance(15) ? now + draws.below(2_000) : 0,
            draws.chance(8) ? now + 500 + draws.below(3_000) : Long.MAX_VALUE,
            Optional.of(new Tenant("t" + draws.below(3), 1 + draws.below(3)))
                .filter(any -> draws.chance(40)),
            LIMITS.stream().filter(any -> hasLimits && draws.chance(60)).toList(),
            child,
            draws.chance(25),
            draws.chance(20),
            draws.chance(10));
    all.add(job);
    return job;
  }

  /** Returns the id under which a peer submits the job. */
  String id() {
    return key.map(it -> it + "~").orElse("") + "job" + number;
  }

  TaskContent content() {
    int first = Math.max(0, limits.size() - 1);
    Optional<Serial> serial =
        key.map(
            it ->
                new Serial(
                    it,
                    mode,
                    it.equals(FLEETING) ? TTL_MILLIS : 0,
                    KEY_WAIT_MILLIS,
                    Optional.empty()));
    TaskSpec spec =
        new TaskSpec(
            new Requirement(kind, Set.of(), Requirement.Way.AUCTION).toBytes(),
            0,
            Attempts.of(1),
            notBefore,
            deadline,
            Predecessors.NONE,
            limits.stream().skip(first).findFirst(),
            Optional.empty(),
            Bytes.EMPTY,
            new Queueing(serial, tenant, limits.subList(0, first), Optional.empty()));
    return TaskContent.of(spec, Bytes.utf8("" + number));
  }

  static Job of(TaskRecord task, List<Job> all) {
    return all.get(Integer.parseInt(task.content().payload().asUtf8().replace("+", "")));
  }

  /** Returns whether a task has continued as new. */
  static boolean hasContinued(TaskRecord task) {
    return task.content().payload().asUtf8().endsWith("+");
  }
}
