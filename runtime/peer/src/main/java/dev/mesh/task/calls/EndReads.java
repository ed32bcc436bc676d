package dev.mesh.task.calls;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.EndPlace;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.workflows.EarlierTasks;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.calls.EndsCursor.Marks;
import dev.mesh.task.calls.EndsCursor.Progress;
import dev.mesh.task.json.Answers;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Lists the tasks that have ended after a cursor, one ledger after the other. The first page fixes
 * the end of the list in all ledgers, and the next export begins exactly there.
 */
final class EndReads {

  private static final int MAX_KINDS = 100;

  private final LedgerClient ledgers;
  private final Set<String> kinds;

  EndReads(LedgerClient ledgers, Set<String> kinds) {
    if (kinds.size() > MAX_KINDS) {
      throw new InvalidTaskException(
          "%d kinds are too many for one export; name at most %d, or none for all"
              .formatted(kinds.size(), MAX_KINDS));
    }
    kinds.forEach(Task::checkKind);
    this.ledgers = ledgers;
    this.kinds = kinds;
  }

  CompletionStage<Answers.Ends> page(Optional<String> after) {
    EndsCursor cursor = after.map(this::parse).orElse(EndsCursor.FIRST);
    return ledgers.needing(
        Behaviour.LISTS_OF_ENDS,
        "exports of ended tasks",
        () ->
            cursor
                .progress()
                .map(CompletableFuture::completedStage)
                .orElseGet(() -> begin(cursor.from()))
                .thenCompose(it -> page(cursor.from(), it)));
  }

  private EndsCursor parse(String text) {
    return EndsCursor.parse(text)
        .filter(it -> it.progress().map(this::fits).orElse(true))
        .orElseThrow(() ->
            new InvalidTaskException(
                "'%.60s' is no cursor of this mesh; use the one with which the previous export has ended"
                    .formatted(text)));
  }

  private boolean fits(Progress it) {
    return it.to().ledgers().size() == ledgers.count() && ledgers.all().contains(it.ledger());
  }

  private CompletionStage<Progress> begin(Marks from) {
    int count = ledgers.count();
    return ledgers
        .callAll(ListCall.MarkEnds::new)
        .thenApply(all -> Marks.of(all.stream().map(Answer.EndMark.class::cast).toList()))
        .thenApply(to -> {
          if (ledgers.all().stream().anyMatch(it -> from.in(it, count) > to.in(it, count))) {
            throw new InvalidTaskException(
                "the cursor is of %s, which is ahead of this mesh; use the cursor of an export of this mesh, or none"
                    .formatted(Instant.ofEpochMilli(from.wall())));
          }
          return new Progress(to, 0, EndPlace.FIRST);
        });
  }

  private CompletionStage<Answers.Ends> page(Marks from, Progress at) {
    long start = from.in(at.ledger(), ledgers.count());
    long end = at.to().in(at.ledger(), ledgers.count());
    return ledgers
        .call(
            at.ledger(),
            number -> new ListCall.ListEnds(number, kinds, start, end, at.after()),
            Duration.ZERO)
        .thenApply(Answer.Ends.class::cast)
        .thenApply(it -> {
          Optional<Progress> next = following(at, it);
          return new Answers.Ends(
              it.tasks().stream().map(EndReads::endOf).toList(),
              it.deleted().stream().map(EndReads::deletionOf).toList(),
              new EndsCursor(next.isPresent() ? from : at.to(), next).toText(),
              next.isPresent());
        });
  }

  private Optional<Progress> following(Progress at, Answer.Ends page) {
    return page.next()
        .map(it -> new Progress(at.to(), at.ledger(), it))
        .or(() -> Optional.of(new Progress(at.to(), at.ledger() + 1, EndPlace.FIRST)))
        .filter(this::fits);
  }

  private static Answers.End endOf(Answer.EndedTask task) {
    return new Answers.End(
        task.id(),
        task.kind(),
        Instant.ofEpochMilli(task.endedAt()),
        task.hasFailed(),
        EarlierTasks.idFor(task.id(), task.order()));
  }

  private static Answers.Deletion deletionOf(Answer.Deletion it) {
    return new Answers.Deletion(
        Optional.of(it.kind()).filter(kind -> !kind.isEmpty()), Instant.ofEpochMilli(it.upTo()));
  }
}
