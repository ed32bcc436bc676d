package dev.mesh.task.service;

import dev.mesh.clock.MeshClock;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the ledgers the retention and the {@link Compat} of each kind that runs at this peer, once.
 * A call returns when the ledgers have stored that, or after a warning. Thread-safe.
 */
final class DeclaredKinds {
  private static final Logger LOG = LoggerFactory.getLogger(DeclaredKinds.class);
  private static final long RETRY_MILLIS = 60_000;

  private record Property(String name, String kind) {}

  private record Declared(Object value, long atMillis, CompletableFuture<Boolean> isStored) {
    boolean covers(Object wanted) {
      return value.equals(wanted)
          && (isStored.getNow(true) || MeshClock.monotonicMillis() - atMillis < RETRY_MILLIS);
    }
  }

  private final Supplier<RunCalls> calls;
  private final Optional<Compat> choice = Compat.chosenIn(System.getenv());
  private final Map<Property, Declared> declared = new ConcurrentHashMap<>();

  DeclaredKinds(Supplier<RunCalls> calls) {
    this.calls = calls;
  }

  Compat compat() {
    return choice.orElse(Compat.RELEASE_05);
  }

  void declareCompat(String kind, Compat ofKind) throws InterruptedException {
    if (choice.isPresent()) {
      declare(
          new Property(Compat.VARIABLE, kind), ofKind, () -> calls.get().storeCompat(kind, ofKind));
    }
  }

  void declareExact(String kind) throws InterruptedException {
    declare(new Property("option exact", kind), true, () -> calls.get().declareExact(kind));
  }

  void declareRetention(String kind, Optional<Duration> retention) throws InterruptedException {
    declare(
        new Property("retention", kind),
        retention,
        () -> calls.get().storeRetention(ruleOf(kind, retention)));
  }

  private static KindRetention ruleOf(String kind, Optional<Duration> retention) {
    return retention
        .map(it -> new KindRetention(kind, KindRetention.Source.CODE, it.toMillis()))
        .orElse(new KindRetention(kind, KindRetention.Source.TYPED, KindRetention.TYPED_MILLIS));
  }

  private void declare(Property property, Object value, Supplier<CompletionStage<Void>> store)
      throws InterruptedException {
    Stages.await(
        declared
            .compute(
                property,
                (any, old) ->
                    old != null && old.covers(value) ? old : follow(property, value, store.get()))
            .isStored());
  }

  private static Declared follow(Property property, Object value, CompletionStage<Void> call) {
    CompletionStage<Boolean> isStored =
        call.thenApply(stored -> true)
            .exceptionally(failure -> {
              LOG.warn(
                  "The {} of kind '{}' is not stored: {}",
                  property.name(),
                  property.kind(),
                  Failures.describe(failure));
              return false;
            });
    return new Declared(value, MeshClock.monotonicMillis(), isStored.toCompletableFuture());
  }
}
