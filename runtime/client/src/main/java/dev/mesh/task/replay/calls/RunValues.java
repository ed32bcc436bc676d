package dev.mesh.task.replay.calls;

import dev.mesh.json.roundtrip.Loss;
import dev.mesh.json.roundtrip.ReadValue;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.host.RunHost;
import java.lang.reflect.Type;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The one path of the typed values that a run reads and writes. Each method throws {@link
 * IllegalArgumentException} for a value that cannot take it, and its caller decides how the run
 * ends. Thread-safe.
 */
public final class RunValues {
  private final RunHost host;
  private final RunWarnings warnings;
  private final StoredDefaults defaults;
  private final Supplier<HandlerRules> rules;

  public RunValues(
      RunHost host, RunWarnings warnings, StoredDefaults defaults, Supplier<HandlerRules> rules) {
    this.host = host;
    this.warnings = warnings;
    this.defaults = defaults;
    this.rules = rules;
  }

  /** Returns whether the mesh's level lets a value have more than it had in release 0.4. */
  boolean takesAdditions() {
    return Behaviour.VALUE_ADDITIONS.isAt(host.level());
  }

  /** Returns whether this run adds to the JSON of its own values. */
  boolean hasAdditions() {
    return takesAdditions() && !isPlain();
  }

  /** Returns whether values are their JSON alone, without a warning, as in release 0.4. */
  boolean isPlain() {
    return rules.get().followsRelease04(host);
  }

  /**
   * Returns the bytes of a value, unless the kind refuses its loss.
   *
   * @param place what the value is, like "the result"
   */
  Bytes accept(String place, WrittenValue value) {
    return value.accept(place, refusesLosses(), this::warn);
  }

  /** Returns whether nothing is stored beyond a declared type. */
  boolean keepsToDeclaredTypes() {
    return rules.get().isExact();
  }

  boolean hasFixMark() {
    return rules.get().fixMark().isPresent();
  }

  boolean refusesLosses() {
    return rules.get().refusesLosses();
  }

  /** Writes a value that only this library reads again, such as a checkpoint. */
  WrittenValue writeOwn(Object value, Optional<Type> type) {
    return WrittenValue.of(value, type, hasAdditions() ? Classes.KEPT : Classes.LOST);
  }

  /** Writes the result of a step. */
  WrittenValue writeResult(Object value, Type type) {
    return keepsToDeclaredTypes() && Behaviour.CLIENT_DETAILS.isAt(host.level())
        ? WrittenValue.of(value, Optional.of(type), Classes.DETAILED)
        : writeOwn(value, Optional.of(type));
  }

  /** Returns the rule for a value that other handlers or clients read. */
  Classes classes() {
    return hasAdditions() ? Classes.ofKind(rules.get().isStrict()) : Classes.LOST;
  }

  void warn(String place, Loss loss) {
    warn("the mesh " + loss.describe(place));
  }

  private void warn(String warning) {
    if (!isPlain()) {
      warnings.add(warning);
    }
  }

  void log(String warning) {
    warnings.log(warning);
  }

  /** Reads JSON, but keeps no default that this generates. */
  ReadValue peek(String source, byte[] json, Type type) {
    return defaults.read(source, json, type);
  }

  /**
   * Reads JSON, with the same generated defaults in every run.
   *
   * @param source the name of its entry; empty for the payload
   * @param check may refuse the value, before anything is stored for it
   */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  <T> T read(String source, byte[] json, Type type, Consumer<ReadValue> check) {
    ReadValue read = defaults.read(source, json, type);
    check.accept(read);
    boolean hasDefaults = !isPlain() && defaults.keep(source, read, refusesLosses());
    return (T) (hasDefaults ? defaults.read(source, json, type) : read).value();
  }
}
