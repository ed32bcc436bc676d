package dev.mesh.task;

import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * With which tasks a task takes turns: those of its key, its tenant and its limits. Immutable. Set
 * the components with the methods of {@link Task}, because later releases may add some.
 *
 * @param key see {@link Task#key}
 * @param mode what the task does about an earlier one of its key; empty if it runs after that one
 * @param keyTtl see {@link Task#keyTtl}
 * @param keyWait see {@link Task#keyWait}
 * @param tenant see {@link Task#tenant(String, int)}
 * @param weight the tenant's weight; empty for 1
 * @param limits see {@link Task#limits}
 */
@Wire.Sparse
public record Turns(
    @Wire.Name("serialKey") Optional<String> key,
    @Wire.Name("serialMode") Optional<Mode> mode,
    @Wire.Name("serialTtl") Optional<Duration> keyTtl,
    @Wire.Name("serialWait") Optional<Duration> keyWait,
    @Wire.Name("fairTenant") Optional<String> tenant,
    @Wire.Name("fairWeight") Optional<Integer> weight,
    List<Task.Limit> limits) {

  public static final int MAX_WEIGHT = 100;
  public static final int MAX_LIMITS = 4;

  public static final Turns NONE =
      new Turns(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          List.of());

  /** What a task does about an earlier one with the same key, kind and mode. */
  public enum Mode {
    /** See {@link Task#debounce}. */
    DEBOUNCE,
    /** See {@link Task#singleton}. */
    SINGLETON
  }

  @API(status = API.Status.INTERNAL)
  public Turns {
    key.ifPresent(Task::checkKey);
    if (key.isEmpty() && (mode.isPresent() || keyTtl.isPresent() || keyWait.isPresent())) {
      throw new InvalidTaskException(
          "debounce, singleton, a time to live and a wait for a key all need a key; give the task one first");
    }
    keyTtl.ifPresent(it -> TaskChecks.checkKeyTime("time to live", it));
    keyWait.ifPresent(it -> TaskChecks.checkKeyTime("wait", it));
    tenant.ifPresent(it -> TaskChecks.checkName("tenant", it));
    if (weight.isPresent() && tenant.isEmpty()) {
      throw new InvalidTaskException(
          "the weight %d has no tenant; name one, or leave the weight out".formatted(weight.get()));
    }
    weight.ifPresent(it -> TaskChecks.checkRange("the tenant's weight", it, 1, MAX_WEIGHT));
    limits = List.copyOf(limits);
    TaskChecks.checkRange("the number of limits", limits.size(), 0, MAX_LIMITS);
  }

  Turns withKey(String value) {
    return new Turns(Optional.of(value), mode, keyTtl, keyWait, tenant, weight, limits);
  }

  Turns with(Mode value) {
    return new Turns(key, Optional.of(value), keyTtl, keyWait, tenant, weight, limits);
  }

  Turns withKeyTtl(Duration value) {
    return new Turns(key, mode, Optional.of(value), keyWait, tenant, weight, limits);
  }

  Turns withKeyWait(Duration value) {
    return new Turns(key, mode, keyTtl, Optional.of(value), tenant, weight, limits);
  }

  /** Returns the same with another tenant. */
  @API(status = API.Status.INTERNAL)
  public Turns withTenant(String name, int value) {
    return new Turns(
        key,
        mode,
        keyTtl,
        keyWait,
        Optional.of(name),
        Optional.of(value).filter(it -> it != 1),
        limits);
  }

  Turns withLimits(List<Task.Limit> value) {
    return new Turns(key, mode, keyTtl, keyWait, tenant, weight, value);
  }

  /** Returns an id that begins with the key, if there is one. */
  String idWithKey(String id) {
    return key.map(it -> idWithKey(it, id)).orElse(id);
  }

  /** Returns an id that begins with a key. */
  @API(status = API.Status.INTERNAL)
  public static String idWithKey(String key, String id) {
    String start = key + Serial.MARK;
    return id.startsWith(start) ? id : start + id;
  }

  /** Returns an id without the key. */
  @API(status = API.Status.INTERNAL)
  public String idWithoutKey(String id) {
    return key.map(it -> it + Serial.MARK)
        .filter(id::startsWith)
        .map(it -> id.substring(it.length()))
        .orElse(id);
  }
}
