package dev.mesh.task.calls;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ledger.KeyPlace;
import dev.mesh.protocols.tasks.ledger.KeySummary;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.KeyPage;
import dev.mesh.task.KeySearch;
import dev.mesh.task.KeySpace;
import dev.mesh.task.Task;
import dev.mesh.task.actor.LedgerClient;
import dev.mesh.task.json.Answers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Counts and lists the keys of all ledgers, and deletes states. All of it needs level 3. */
record KeySpaceCalls(LedgerClient ledgers) {

  /** The most tasks behind the head in a page of a queue. */
  private static final int QUEUE_PAGE = 1_000;

  private static final Pattern SIZE_AND_KEY = Pattern.compile("([0-9]{1,9})~(.+)");

  /** Returns the space of all keys; empty below level 3. */
  CompletionStage<Optional<KeySpace>> space() {
    return !Behaviour.KEY_SPACE.isAt(ledgers.level())
        ? CompletableFuture.completedStage(Optional.empty())
        : ledgers
            .callAll(KeyCall.GetKeySpace::new)
            .thenApply(
                all -> Optional.of(sum(all.stream().map(Answer.KeySpace.class::cast).toList())));
  }

  private static KeySpace sum(List<Answer.KeySpace> parts) {
    long stateBytes = parts.stream().mapToLong(Answer.KeySpace::stateBytes).sum();
    long blockedBytes = parts.stream().mapToLong(Answer.KeySpace::blockedBytes).sum();
    double spaceBytes = parts.stream().mapToDouble(Answer.KeySpace::spaceBytes).sum();
    return new KeySpace(
        parts.stream().mapToLong(Answer.KeySpace::states).sum(),
        stateBytes,
        parts.stream().mapToLong(Answer.KeySpace::blocked).sum(),
        blockedBytes,
        (stateBytes + blockedBytes) / Math.max(1, spaceBytes),
        parts.stream().anyMatch(Answer.KeySpace::isCounting));
  }

  CompletionStage<KeyPage> list(KeySearch search) {
    boolean isBySize = search.isLargestFirst();
    Optional<KeyPlace> after = search.after().map(it -> placeOf(it, isBySize));
    return ledgers
        .needing(
            Behaviour.KEY_SPACE,
            "lists of keys",
            () ->
                ledgers.callAll(number ->
                    new KeyCall.ListKeys(number, search.prefix(), isBySize, after, search.limit())))
        .thenApply(all -> all.stream().map(Answer.Keys.class::cast).toList())
        .thenApply(all -> pageOf(Answer.Keys.merge(all, isBySize, search.limit()), isBySize));
  }

  /** Reads a cursor: a key, or {@code BYTES~KEY} in a list by size. */
  private static KeyPlace placeOf(String cursor, boolean isBySize) {
    Matcher parts = SIZE_AND_KEY.matcher(cursor);
    if (parts.matches() != isBySize) {
      throw new InvalidTaskException(
          "'%.120s' is no cursor of a list by %s; give the 'after' of the previous page"
              .formatted(cursor, isBySize ? "size" : "name"));
    }
    return isBySize
        ? new KeyPlace(Integer.parseInt(parts.group(1)), Task.checkKey(parts.group(2)))
        : new KeyPlace(0, Task.checkKey(cursor));
  }

  private static KeyPage pageOf(Answer.Keys found, boolean isBySize) {
    return new KeyPage(
        found.keys().stream().map(KeySpaceCalls::entryOf).toList(),
        found.cutAfter().map(it -> isBySize ? it.bytes() + "~" + it.key() : it.key()),
        found.isCounting());
  }

  private static KeyPage.Entry entryOf(KeySummary key) {
    return new KeyPage.Entry(
        key.key(),
        key.stateBytes(),
        key.version(),
        key.head(),
        key.isBlocked(),
        key.waiting(),
        Optional.of(key.expiresAt()).filter(it -> it != 0).map(Instant::ofEpochMilli));
  }

  CompletionStage<Answers.KeyQueue> queue(String key, long after) {
    return call(
            key, "lists of queues", number -> new KeyCall.ListQueue(number, key, after, QUEUE_PAGE))
        .thenApply(Answer.Queue.class::cast)
        .thenApply(it ->
            new Answers.KeyQueue(it.tasks(), Optional.of(it.next()).filter(next -> next > 0)));
  }

  CompletionStage<Void> deleteState(String key, long version) {
    return call(
            key, "deletions of states", number -> new KeyCall.DeleteKeyState(number, key, version))
        .thenRun(() -> {});
  }

  private CompletionStage<Answer> call(String key, String feature, Function<Long, Call> make) {
    int ledger = ledgers.ledgerOf(Task.checkKey(key));
    return ledgers.needing(
        Behaviour.KEY_SPACE, feature, () -> ledgers.call(ledger, make, Duration.ZERO));
  }
}
