package dev.mesh.task.calls;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ledger.LimitUse;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.LimitPage;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.task.actor.LedgerClient;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Lists and overrides limits. Every ledger gets each override, and lists the keys that it counts.
 */
record LimitCalls(LedgerClient ledgers) {
  private static final Pattern START_OF_KEY = Pattern.compile("[A-Za-z0-9._-]{0,100}");

  CompletionStage<LimitPage> list(String prefix, String after) {
    checkStartOfKey("prefix", prefix);
    checkStartOfKey("after", after);
    return read(prefix, after, Tasks.MAX_LIST + 1).thenApply(LimitCalls::firstPage);
  }

  CompletionStage<LimitPage> set(Task.Limit limit) {
    Limit stored =
        new Limit(limit.key(), limit.max(), limit.per().map(Duration::toMillis).orElse(0L));
    return change(limit.key(), number -> new OperatorCall.SetLimit(number, stored));
  }

  CompletionStage<LimitPage> reset(String key) {
    String checked = Task.Limit.of(key, 1).key();
    return change(checked, number -> new OperatorCall.ResetLimit(number, checked));
  }

  private static void checkStartOfKey(String name, String value) {
    if (!START_OF_KEY.matcher(value).matches()) {
      throw new InvalidTaskException(
          "%s is '%.120s'; use at most 100 characters of [A-Za-z0-9._-]".formatted(name, value));
    }
  }

  private CompletionStage<LimitPage> change(String key, Function<Long, Call> make) {
    return callAll(make)
        .thenCompose(done -> read(key, "", 1))
        .thenApply(all -> firstPage(all.stream().filter(it -> it.key().equals(key)).toList()));
  }

  private CompletionStage<List<LimitUse>> read(String prefix, String after, int maxKeys) {
    return callAll(number -> new OperatorCall.ListLimits(number, prefix, after, maxKeys))
        .thenApply(all ->
            all.stream()
                .flatMap(it -> ((Answer.Limits) it).limits().stream())
                .sorted(Comparator.comparing(LimitUse::key))
                .toList());
  }

  private CompletionStage<List<Answer>> callAll(Function<Long, Call> make) {
    return ledgers.needing(
        Behaviour.LIMIT_OVERRIDES, "calls that list or set limits", () -> ledgers.callAll(make));
  }

  private static LimitPage firstPage(List<LimitUse> sorted) {
    List<String> keys = sorted.stream().map(LimitUse::key).distinct().toList();
    Optional<String> last =
        keys.size() > Tasks.MAX_LIST ? Optional.of(keys.get(Tasks.MAX_LIST - 1)) : Optional.empty();
    return new LimitPage(
        sorted.stream()
            .filter(it -> last.isEmpty() || it.key().compareTo(last.get()) <= 0)
            .map(LimitCalls::entryOf)
            .toList(),
        last);
  }

  private static LimitPage.Entry entryOf(LimitUse it) {
    return new LimitPage.Entry(
        it.key(),
        it.isRate(),
        it.ofTasks().map(LimitCalls::shown),
        it.ofOperator().map(LimitCalls::shown),
        it.used(),
        it.waiting());
  }

  private static Task.Limit shown(Limit it) {
    return it.isRate()
        ? Task.Limit.of(it.key(), it.max(), Duration.ofMillis(it.perMillis()))
        : Task.Limit.of(it.key(), it.max());
  }
}
