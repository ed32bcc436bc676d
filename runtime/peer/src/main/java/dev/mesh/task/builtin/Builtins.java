package dev.mesh.task.builtin;

import dev.mesh.memory.Memory;
import dev.mesh.protocols.DurationText;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.service.Handlers;
import dev.mesh.task.service.TaskSettings;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/** Registers the built-in kinds. */
public final class Builtins {
  private Builtins() {}

  /**
   * Registers the built-in kinds; {@code exec} only where {@code settings} allow it.
   *
   * @param memory returns a namespace of the shared memory
   * @param giveBackIfStopping gives a task back and interrupts its handler, if this peer stops
   */
  public static void register(
      Handlers handlers,
      TaskSettings settings,
      Function<String, Memory> memory,
      Consumer<AwardId> giveBackIfStopping) {
    handlers.putBuiltIn("echo", context -> CompletableFuture.completedFuture(context.payload()));
    handlers.putBuiltIn("sleep", Builtins::sleep);
    FileKinds files = new FileKinds(settings.readableFolders());
    handlers.putBuiltIn("sha256", files::sha256);
    handlers.putBuiltIn("wordcount", files::wordCount);
    if (!settings.exec().allowed().isEmpty()) {
      int maxResult = Math.min(settings.maxPayload(), LargeValue.PIECE_BYTES);
      handlers.putBuiltIn(
          "exec", new ExecKind(settings.exec(), maxResult, memory, giveBackIfStopping));
    }
  }

  /** Waits for the time in the payload: a duration like {@code 20s}, or milliseconds. */
  private static CompletionStage<byte[]> sleep(TaskContext context) throws InterruptedException {
    Thread.sleep(duration(text(context)).toMillis());
    return CompletableFuture.completedFuture(context.payload());
  }

  private static Duration duration(String text) {
    if (text.matches("\\d{1,12}")) {
      return Duration.ofMillis(Long.parseLong(text));
    }
    return DurationText.parse(text)
        .orElseThrow(() ->
            new PermanentFailure(
                "the payload of a 'sleep' is a duration like 20s or PT1.5S, or milliseconds;"
                    + " not '"
                    + text
                    + "'"));
  }

  static String text(TaskContext context) {
    return new String(context.payload(), StandardCharsets.UTF_8).trim();
  }
}
