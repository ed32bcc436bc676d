package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Requirement.Way;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Queueing;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.Tenant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Draws what a task asks of the mesh: its worker, its times, and with whom it takes turns. */
final class Specs {
  /** The only key with a time to live. */
  static final String FLEETING = "fleeting";

  static final long TTL_MILLIS = 700;
  static final List<String> KEYS = List.of(FLEETING, "a", "b", "c");
  static final List<String> GROUPS = List.of("g1", "g2");
  static final List<Limit> LIMITS = List.of(new Limit("one", 1, 0), new Limit("two", 2, 0));
  static final List<Limit> RATES = List.of(new Limit("rate", 2, 300), new Limit("quick", 3, 200));
  static final List<String> TAG_NAMES = List.of("customer", "region", "plan");

  /** One value begins like the other. Neither is ASCII, which most charsets write alike. */
  static final List<String> TAG_VALUES = List.of("Zoë", "Zoë I");

  private static final long KEY_WAIT_MILLIS = 1_500;
  private static final List<String> CAPABILITIES = List.of("gpu", "ssd:required", "tpu:preferred");

  private final World world;
  private final SeededRandom draws;

  /** The keys of this seed; with few, the queues are long. */
  private final List<String> keys;

  Specs(World world) {
    this.world = world;
    this.draws = world.draws;
    this.keys = draws.sample(KEYS, 1 + draws.below(KEYS.size()));
  }

  Optional<String> key(int percent) {
    return world.chance(Feature.KEYS, percent) ? Optional.of(draws.pick(keys)) : Optional.empty();
  }

  /** Returns a spec without retries and times. */
  TaskSpec plain(String kind, List<Limit> limits, Optional<String> group) {
    return new TaskSpec(
        new Requirement(kind, Set.of(), Way.AUCTION).toBytes(),
        0,
        Attempts.of(0),
        0,
        Long.MAX_VALUE,
        Predecessors.NONE,
        lastOf(limits),
        group,
        Bytes.EMPTY,
        queueing(Optional.empty(), limits));
  }

  TaskSpec draw(Plan plan, List<String> after) {
    long notBefore = world.chance(Feature.TIMES, 20) ? world.trueTime() + draws.below(1_000) : 0;
    return draw(plan, after, notBefore);
  }

  TaskSpec draw(Plan plan, List<String> after, long notBefore) {
    Optional<Backoff> backoff =
        world.maybe(20, new Backoff(Duration.ofMillis(5), Duration.ofMillis(50)));
    List<Limit> limits = limits(35);
    return new TaskSpec(
        requirement().toBytes(),
        world.chance(Feature.PRIORITIES, 70) ? draws.below(12) : 0,
        new Attempts(draws.below(3), plan.flaw == Plan.Flaw.HANGS ? 200 : 0, backoff),
        notBefore,
        world.chance(Feature.TIMES, 25) ? world.trueTime() + draws.below(1_500) : Long.MAX_VALUE,
        new Predecessors(after, draws.chance(25)),
        lastOf(limits),
        Optional.of(draws.pick(GROUPS)).filter(any -> world.chance(Feature.GROUPS, 50)),
        Bytes.EMPTY,
        queueing(plan.key.map(this::serial), limits),
        Tags.of(tags()),
        new Headers(headers()));
  }

  /** Returns a spec that mostly needs the worker of another one, and no limit or tenant. */
  TaskSpec like(TaskSpec other, TaskSpec own) {
    boolean isPlain = draws.chance(90);
    return new TaskSpec(
        draws.chance(95) ? other.requirement() : own.requirement(),
        own.priority(),
        own.attempts(),
        own.notBefore(),
        own.deadline(),
        own.after(),
        own.limit().filter(any -> !isPlain),
        own.group(),
        own.metadata(),
        isPlain
            ? new Queueing(
                own.serial().map(Specs::queued), Optional.empty(), List.of(), Optional.empty())
            : own.queueing(),
        own.tags(),
        own.headers());
  }

  private static Serial queued(Serial it) {
    return new Serial(it.key(), Serial.Mode.QUEUE, it.ttlMillis(), it.waitMillis(), it.caller());
  }

  private Requirement requirement() {
    String kind = draws.chance(70) ? Plan.WORK : Plan.OTHER;
    return new Requirement(
        world.chance(Feature.PROGRAMS, 35) ? Plan.OUTSIDE : kind,
        Set.copyOf(
            CAPABILITIES.stream().filter(any -> world.chance(Feature.CAPABILITIES, 30)).toList()),
        draws.chance(70) ? Way.AUCTION : draws.pick(List.of(Way.values())));
  }

  /** Draws limits, in the order in which a task takes their permits. */
  List<Limit> limits(int percent) {
    List<Limit> offered = new ArrayList<>();
    offered.addAll(world.offers(Feature.LIMITS) ? LIMITS : List.of());
    offered.addAll(world.offers(Feature.RATES) ? RATES : List.of());
    if (offered.isEmpty() || !draws.chance(percent)) {
      return List.of();
    }
    return world.chance(Feature.SEVERAL_LIMITS, 70)
        ? offered.stream().filter(any -> draws.chance(70)).toList()
        : List.of(draws.pick(offered));
  }

  private static Optional<Limit> lastOf(List<Limit> limits) {
    return limits.stream().reduce((earlier, later) -> later);
  }

  private Queueing queueing(Optional<Serial> serial, List<Limit> limits) {
    Optional<Tenant> tenant =
        world.chance(Feature.TENANTS, 60)
            ? Optional.of(new Tenant("tenant" + draws.below(3), 1 + draws.below(3)))
            : Optional.empty();
    List<Limit> first = limits.subList(0, Math.max(0, limits.size() - 1));
    return new Queueing(serial, tenant, List.copyOf(first), Optional.empty());
  }

  private Serial serial(String key) {
    Serial.Mode mode =
        draws.chance(60) ? Serial.Mode.QUEUE : draws.pick(List.of(Serial.Mode.values()));
    long ttl = key.equals(FLEETING) ? TTL_MILLIS : 0;
    boolean hasBound = !world.scenario.isOfLevel3() || draws.chance(40);
    return new Serial(
        key, mode, ttl, hasBound ? KEY_WAIT_MILLIS : Serial.DEFAULT_WAIT_MILLIS, Optional.empty());
  }

  /** Draws a few tags, and now and then nearly as many as a task can have. */
  private Map<String, String> tags() {
    Map<String, String> tags = someTags(35);
    for (int size = world.chance(Feature.TAGS, 8) ? 15 + draws.below(2) : 0; tags.size() < size; ) {
      tags.put("more" + tags.size(), "x");
    }
    return tags;
  }

  /** Draws a few headers, and now and then more than half of the names or bytes that fit. */
  private Map<String, String> headers() {
    Map<String, String> headers = new TreeMap<>();
    if (world.chance(Feature.HEADERS, 60)) {
      headers.put(draws.pick(TAG_NAMES), draws.pick(TAG_VALUES));
      String prefix = draws.pick(TAG_NAMES);
      if (draws.chance(15)) {
        headers.put(prefix + ".large", "ë".repeat(2_100));
      }
      for (int more = draws.chance(15) ? 9 : 0; more > 0; more--) {
        headers.put(prefix + more, "");
      }
    }
    return headers;
  }

  Map<String, String> someTags(int percent) {
    Map<String, String> tags = new TreeMap<>();
    TAG_NAMES.stream()
        .filter(any -> world.chance(Feature.TAGS, percent))
        .forEach(name -> tags.put(name, draws.pick(TAG_VALUES)));
    return tags;
  }
}
