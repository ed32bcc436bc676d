package dev.mesh.task.replay.calls;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.roundtrip.ReadValue;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.Flow;
import dev.mesh.task.replay.flow.ReadTypes;
import dev.mesh.task.replay.flow.TypeShape;
import dev.mesh.task.replay.flow.UnstoredMarks;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.task.transfer.ValueTransfers;
import dev.mesh.workflow.Values;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Makes the {@link Pending}s of one run, and reads their values by their types. */
public final class Handles {
  /** An outcome that the run has given to its handler, with the way to read its value. */
  final class Handle<T> implements Pending<T> {
    final Awaitable awaitable;
    final Function<Bytes, T> read;

    /** See {@link Awaitable.Signal#check}. */
    private final BiConsumer<String, Bytes> check;

    private Handle(Awaitable awaitable, Function<Bytes, T> read, BiConsumer<String, Bytes> check) {
      this.awaitable = awaitable;
      this.read = read;
      this.check = check;
    }

    <U> Handle<U> map(Function<T, U> change) {
      return new Handle<>(awaitable, read.andThen(change), check);
    }

    /** Returns the outcome for a wait, which only a signal of this handle's type can end. */
    Awaitable awaited() {
      if (awaitable instanceof Awaitable.Signal signal) {
        signal.check = check;
      }
      return awaitable;
    }

    T valueOf(Bytes stored) {
      return read.apply(values.unpack(stored));
    }

    @Override
    public T get() throws Exception {
      return valueOf(gate.call(() -> flow.get(awaited())));
    }

    @Override
    public Optional<T> getOrSkip() throws Exception {
      Bytes value = gate.call(() -> flow.get(awaited()));
      try {
        return Optional.ofNullable(valueOf(value));
      } catch (WrongVersion unreadable) {
        end.goOn();
        return Optional.empty();
      }
    }

    @Override
    public <U> Pending<U> as(Class<U> type) {
      return typed(awaitable, type);
    }

    @Override
    public <U> Pending<U> as(TypeReference<U> type) {
      return typed(awaitable, type.getType());
    }

    @Override
    public void signal(String name, Object value) {
      messages.signal(awaitable, name, value);
    }

    @Override
    public void cancel() {
      messages.cancel(awaitable);
    }

    private Handles owner() {
      return Handles.this;
    }
  }

  private final RunHost host;
  private final CallGate gate;
  private final Flow flow;
  private final UnstoredMarks marks;
  private final ReadTypes types;
  private final ValueTransfers values;
  private final RunValues typedValues;
  private final ChildMessages messages;
  private final RunEnd end;
  private final Supplier<HandlerRules> rules;

  public Handles(
      RunHost host,
      CallGate gate,
      Flow flow,
      UnstoredMarks marks,
      ReadTypes types,
      ValueTransfers values,
      RunValues typedValues,
      ChildMessages messages,
      RunEnd end,
      Supplier<HandlerRules> rules) {
    this.host = host;
    this.gate = gate;
    this.flow = flow;
    this.marks = marks;
    this.types = types;
    this.values = values;
    this.typedValues = typedValues;
    this.messages = messages;
    this.end = end;
    this.rules = rules;
  }

  <T> Handle<T> of(Awaitable awaitable, Function<Bytes, T> read) {
    return new Handle<>(awaitable, read, (entry, value) -> {});
  }

  <T> Handle<T> typed(Awaitable awaitable, Type type) {
    if (rules.get().keepsBytesAndTexts() && !Values.isJson(type)) {
      host.noteType(awaitable.entry(), (entry, stored) -> Values.read(bytesOf(stored), type));
      return of(awaitable, bytes -> Values.read(bytes.toArray(), type));
    }
    // A step's result was written from its own type, so any difference is a change of the code.
    Optional<TypeShape> shape =
        awaitable instanceof StepWork ? Optional.empty() : Optional.of(types.use(type));
    BiConsumer<String, Bytes> check = (entry, stored) -> check(entry, bytesOf(stored), type, shape);
    host.noteType(awaitable.entry(), check);
    return new Handle<>(
        awaitable,
        json -> {
          try {
            if (marks.wasSkipped(awaitable)) {
              throw new IllegalArgumentException(
                  "an earlier run could not read it, and has gone on");
            } else if (isPlainText(json.toArray(), type, shape)) {
              return Values.read(json.toArray(), type);
            }
            return typedValues.read(
                awaitable.entry(),
                json.toArray(),
                type,
                read -> checkValue(awaitable.entry(), read, shape));
          } catch (IllegalArgumentException e) {
            throw unreadable(awaitable, e.getMessage());
          }
        },
        check);
  }

  private void check(String entry, byte[] json, Type type, Optional<TypeShape> shape) {
    if (!isPlainText(json, type, shape)) {
      checkValue(entry, typedValues.peek(entry, json, type), shape);
    }
  }

  private boolean isPlainText(byte[] value, Type type, Optional<TypeShape> shape) {
    return rules.get().keepsBytesAndTexts() && shape.isPresent() && Values.isPlainText(value, type);
  }

  private void checkValue(String entry, ReadValue read, Optional<TypeShape> shape) {
    if (read.value() == null && EntryKind.SIGNAL.matches(entry) && rules.get().isExact()) {
      throw new IllegalArgumentException("the value is null; send a value of the signal's type");
    }
    if (shape.map(types::mayHaveLostField).orElse(true)) {
      read.checkNoneIsRenamed();
    }
  }

  private WrongVersion unreadable(Awaitable awaitable, String reason) {
    String why = "the handler cannot use '%s': %s".formatted(awaitable.entry(), reason);
    if (!(awaitable instanceof Awaitable.Signal)) {
      throw end.wrongVersion(why);
    }
    // Its sender may be wrong, so a handler may skip a signal.
    marks.skip(awaitable);
    return end.unhandled(new WrongVersion(why));
  }

  /** Returns the whole value behind a stored one. */
  byte[] bytesOf(Bytes stored) {
    return values.unpack(stored).toArray();
  }

  /** Returns a pending outcome as the handle that it is, unless another run has made it. */
  <T> Handle<T> own(Pending<T> pending) {
    if (!(pending instanceof Handle<T> handle) || !equals(handle.owner())) {
      throw end.refuse(
          "the handler waits for a Pending that this run has not made; start it again in each run");
    }
    return handle;
  }

  List<Awaitable> awaitablesOf(List<? extends Pending<?>> pending) {
    return pending.stream().map(it -> own(it).awaited()).toList();
  }
}
