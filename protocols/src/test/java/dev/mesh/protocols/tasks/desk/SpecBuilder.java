package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.OwnId;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Queueing;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.Tenant;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Makes the spec of a task for a test. */
final class SpecBuilder {
  private String kind = "work";
  private List<String> avoided = List.of();
  private Set<String> capabilities = Set.of();
  private Requirement.Way way = Requirement.Way.AUCTION;
  private int priority;
  private int retries;
  private long timeout;
  private Optional<Backoff> backoff = Optional.empty();
  private long notBefore;
  private long deadline = Long.MAX_VALUE;
  private Predecessors after = Predecessors.NONE;
  private Optional<Limit> limit = Optional.empty();
  private Optional<String> group = Optional.empty();

  private Queueing queueing = Queueing.NONE;

  SpecBuilder key(String name) {
    return key(Serial.of(name, Serial.Mode.QUEUE));
  }

  SpecBuilder key(Serial serial) {
    queueing = queueing.with(serial);
    return this;
  }

  SpecBuilder tenant(String name, int weight) {
    queueing = queueing.with(new Tenant(name, weight));
    return this;
  }

  SpecBuilder firstLimits(Limit... all) {
    queueing = new Queueing(queueing.serial(), queueing.tenant(), List.of(all), Optional.empty());
    return this;
  }

  SpecBuilder ownId(String id) {
    queueing = queueing.with(OwnId.of(id));
    return this;
  }

  SpecBuilder kind(String name) {
    kind = name;
    return this;
  }

  SpecBuilder needs(String... names) {
    capabilities = Set.of(names);
    return this;
  }

  SpecBuilder placed(Requirement.Way rule) {
    way = rule;
    return this;
  }

  SpecBuilder avoid(String... peers) {
    avoided = List.of(peers);
    return this;
  }

  SpecBuilder priority(int level) {
    priority = level;
    return this;
  }

  SpecBuilder retries(int count) {
    retries = count;
    return this;
  }

  SpecBuilder timeout(long millis) {
    timeout = millis;
    return this;
  }

  SpecBuilder backoff(Duration always) {
    backoff = Optional.of(new Backoff(always, always));
    return this;
  }

  SpecBuilder notBefore(long time) {
    notBefore = time;
    return this;
  }

  SpecBuilder deadline(long time) {
    deadline = time;
    return this;
  }

  SpecBuilder after(String... tasks) {
    after = new Predecessors(List.of(tasks), false);
    return this;
  }

  SpecBuilder afterAny(String... tasks) {
    after = new Predecessors(List.of(tasks), true);
    return this;
  }

  SpecBuilder limit(Limit shared) {
    limit = Optional.of(shared);
    return this;
  }

  SpecBuilder group(String name) {
    group = Optional.of(name);
    return this;
  }

  TaskSpec build() {
    Requirement requirement = new Requirement(kind, new TreeSet<>(capabilities), way, avoided);
    return new TaskSpec(
        requirement.toBytes(),
        priority,
        new Attempts(retries, timeout, backoff),
        notBefore,
        deadline,
        after,
        limit,
        group,
        Bytes.EMPTY,
        queueing);
  }
}
