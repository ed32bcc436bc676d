package dev.mesh.task.calls;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.task.Task;
import dev.mesh.task.actor.LedgerClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Sets and reads the rules that kinds follow. Every ledger has its own list. */
record CompatCalls(LedgerClient ledgers) {
  private static final String FEATURE = "rules of 0.4 for single kinds";

  CompletionStage<Void> store(String kind, Compat compat) {
    Task.checkKind(kind);
    return ledgers
        .needing(
            Behaviour.COMPAT_KINDS,
            FEATURE,
            () -> ledgers.callAll(number -> new OperatorCall.SetCompat(number, kind, compat)))
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(RetentionCalls.explain("rules", kind, failure)))
        .thenRun(() -> {});
  }

  CompletionStage<Void> declareExact(String kind) {
    Task.checkKind(kind);
    return ledgers
        .needing(
            Behaviour.TTL_OF_WRITER,
            "exact kinds",
            () -> ledgers.callAll(number -> new OperatorCall.DeclareExact(number, kind)))
        .thenRun(() -> {});
  }

  CompletionStage<List<String>> kinds() {
    return ledgers
        .needing(
            Behaviour.COMPAT_KINDS,
            FEATURE,
            () -> ledgers.callAll(OperatorCall.GetCompatKinds::new))
        .thenApply(all ->
            all.stream()
                .flatMap(it -> ((Answer.CompatKinds) it).kinds().stream())
                .distinct()
                .sorted()
                .toList());
  }
}
