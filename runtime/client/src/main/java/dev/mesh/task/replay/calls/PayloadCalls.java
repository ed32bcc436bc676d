package dev.mesh.task.replay.calls;

import com.fasterxml.jackson.databind.type.TypeFactory;
import dev.mesh.json.roundtrip.ReadValue;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.failure.Refusals;
import dev.mesh.task.replay.flow.ReadTypes;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.task.transfer.ValueTransfers;
import dev.mesh.workflow.Values;
import java.lang.reflect.Type;
import java.util.Optional;
import java.util.function.Supplier;

/** The typed values at both ends of a run: the payload, the result and the next payload. */
public final class PayloadCalls {
  private final RunInput task;
  private final RunHost host;
  private final Calls calls;
  private final ReadTypes types;
  private final ValueTransfers transfers;
  private final Supplier<HandlerRules> rules;

  /** The type of the latest reading. It is also that of a next payload which fits it. */
  private volatile Optional<Type> readAs = Optional.empty();

  public PayloadCalls(
      RunInput task,
      RunHost host,
      Calls calls,
      ReadTypes types,
      ValueTransfers transfers,
      Supplier<HandlerRules> rules) {
    this.task = task;
    this.host = host;
    this.calls = calls;
    this.types = types;
    this.transfers = transfers;
    this.rules = rules;
  }

  @SuppressWarnings("TypeParameterUnusedInFormals")
  public <T> T read(Type type) {
    byte[] json = transfers.unpack(task.payload()).toArray();
    readAs = Optional.of(type);
    try {
      return calls.values().read("", json, type, it -> check(it, type));
    } catch (IllegalArgumentException e) {
      throw new WrongVersion(e.getMessage());
    }
  }

  private void check(ReadValue payload, Type type) {
    if (types.mayHaveLostField(types.use(type))) {
      try {
        payload.checkNoneIsRenamed();
      } catch (IllegalArgumentException e) {
        throw calls.end().wrongVersion("the handler cannot use its payload: " + e.getMessage());
      }
    } else if (rules.get().warnsOfSpelling() && task.attempt() == 1) {
      payload.mismatch().ifPresent(it -> host.warn("check the spelling in its payload: " + it));
    }
  }

  /** A typed kind fails for good if it cannot write its result. Any other handler is retried. */
  public Bytes writeResult(Object result, Optional<Type> type) {
    WrittenValue written;
    try {
      written =
          type.map(it -> Values.write(result, it, calls.values().classes()))
              .orElseGet(() -> WrittenValue.of(result, type, Classes.LOST));
    } catch (IllegalArgumentException e) {
      throw rules.get().policy().isEmpty()
          ? e
          : Refusals.of("the handler has returned, but the mesh " + e.getMessage());
    }
    return calls.accept("the result", written);
  }

  public Bytes writeNext(Object payload) {
    Optional<Type> type = readAs.filter(it -> TypeFactory.rawClass(it).isInstance(payload));
    return payload instanceof byte[] bytes
        ? Bytes.wrap(bytes.clone())
        : calls.accept(
            "the new payload",
            WrittenValue.of(
                payload, type, type.isPresent() ? calls.values().classes() : Classes.LOST));
  }
}
