package dev.mesh.task.replay.calls;

import com.fasterxml.jackson.databind.type.TypeFactory;
import dev.mesh.json.MeshJson;
import dev.mesh.json.merge.PartMatcher;
import dev.mesh.json.merge.UnknownFields;
import dev.mesh.json.roundtrip.ReadValue;
import dev.mesh.json.roundtrip.StateClass;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.Cancellation;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.workflow.Values;
import java.lang.reflect.Type;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A run's copy of its key's state. A new value leaves at the next border of an exact history, and
 * otherwise only with the end of the run. It keeps the stored fields that this code does not know.
 */
public final class KeyState {
  private static final String PLACE = "the state of the key";

  private final RunHistory history;
  private final CallGate gate;
  private final RunValues values;
  private final RunEnd end;
  private final Cancellation cancels;
  private final Supplier<PartMatcher> matcher;

  /** Null until the first use, when the rules of the run are known. */
  private UnknownFields unknown;

  private volatile Optional<Bytes> next = Optional.empty();

  /** The type of the latest reading. It is also that of a next state which fits it. */
  private volatile Optional<Type> readAs = Optional.empty();

  /** The latest state from inside {@code uncancellable} or from after the cancel. */
  private volatile Optional<Bytes> despiteCancel = Optional.empty();

  private volatile boolean isSetAfterCancel;

  public KeyState(
      RunHistory history,
      CallGate gate,
      RunValues values,
      RunEnd end,
      Cancellation cancels,
      Supplier<PartMatcher> matcher) {
    this.matcher = matcher;
    this.cancels = cancels;
    this.history = history;
    this.gate = gate;
    this.values = values;
    this.end = end;
  }

  private synchronized UnknownFields unknown() {
    if (unknown == null) {
      unknown = new UnknownFields(matcher.get());
    }
    return unknown;
  }

  private Bytes stored() {
    return history
        .find(EntryKind.KEY)
        .orElseThrow(() ->
            end.refuse(
                "the handler uses the state of a key, but its task has no key; submit the task with one"))
        .value();
  }

  public <T> Optional<T> read(Type type) {
    byte[] bytes = gate.quietCall(() -> next.orElse(stored())).toArray();
    readAs = Optional.of(type).filter(Values::isJson);
    if (bytes.length == 0) {
      return Optional.empty();
    }
    try {
      if (!Values.isJson(type)) {
        return Optional.ofNullable(Values.read(bytes, type));
      }
      T value;
      if (next.isPresent()) {
        ReadValue.of(bytes, type).checkNoneIsRenamed();
        value = MeshJson.read(bytes, type);
      } else {
        value = values.read(EntryKind.KEY.entry(), bytes, type, ReadValue::checkNoneIsRenamed);
      }
      StateClass.findLoss(bytes, value).ifPresent(it -> values.warn(PLACE, it));
      unknown().remember(bytes, value, type);
      return Optional.ofNullable(value);
    } catch (IllegalArgumentException e) {
      throw end.wrongVersion("the handler cannot use the state of its key: " + e.getMessage());
    }
  }

  /** Sets the next state; null removes it. */
  public void write(Object value) {
    gate.quietRun(() -> {
      next = Optional.of(bytesOf(value, next.orElse(stored())));
      history.setKeyState(next.get());
      isSetAfterCancel = cancels.isSeen();
      despiteCancel = isSetAfterCancel || cancels.isShielded() ? next : despiteCancel;
    });
  }

  private Bytes bytesOf(Object value, Bytes present) {
    if (value == null || value instanceof byte[]) {
      unknown().forget();
    }
    Bytes bytes;
    try {
      bytes =
          value == null
              ? Bytes.EMPTY
              : value instanceof byte[] raw ? Bytes.wrap(raw.clone()) : jsonOf(value, present);
    } catch (IllegalArgumentException e) {
      throw end.refuse("the handler sets the state of its key, but the mesh " + e.getMessage());
    }
    if (bytes.length() > History.MAX_VALUE_BYTES) {
      throw end.refuse(
          "the state of the key has %d bytes, more than %d; store it elsewhere and keep its name"
              .formatted(bytes.length(), History.MAX_VALUE_BYTES));
    }
    return bytes;
  }

  private Bytes jsonOf(Object value, Bytes present) {
    Optional<Type> declared = readAs.filter(it -> TypeFactory.rawClass(it).isInstance(value));
    if (values.isPlain()) {
      return values.accept(PLACE, WrittenValue.of(value, declared, values.classes()));
    }
    UnknownFields.Next state =
        unknown().writeOver(present.toArray(), readAs, value, declared, values.classes());
    if (values.refusesLosses() && !state.doubts().isEmpty()) {
      throw end.wrongVersion("the mesh " + state.doubts().get(0).describe(PLACE));
    }
    Stream.concat(state.losses().stream(), state.doubts().stream())
        .forEach(it -> values.accept(PLACE, new WrittenValue(state.bytes(), Optional.of(it))));
    if (!state.kept().isEmpty()) {
      values.log(
          "the state of the key keeps the fields %s, which this code does not know; to erase them, set the state to null first"
              .formatted(state.kept()));
    }
    boolean isClassOpen = declared.isEmpty() || !values.keepsToDeclaredTypes();
    return values.hasAdditions() && isClassOpen
        ? StateClass.note(state.bytes(), value)
        : state.bytes();
  }

  /** Returns the request that must go with a result; empty if the state stays as it is. */
  public Optional<StepRequest> change() {
    return requestFor(next);
  }

  /**
   * Works like {@link #change} for a state from inside {@code uncancellable} or after the cancel.
   */
  public Optional<StepRequest> changeDespiteCancel() {
    return requestFor(despiteCancel);
  }

  public boolean isSetAfterCancel() {
    return isSetAfterCancel;
  }

  private Optional<StepRequest> requestFor(Optional<Bytes> state) {
    return state
        .filter(it -> !it.equals(stored()))
        .map(it -> UnsentRequests.store(EntryKind.NEXT_KEY_STATE.entry(), it));
  }
}
