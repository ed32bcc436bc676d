package dev.mesh.cli.demo;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Tells a {@link Scene}, and ends the command if the mesh does something else. */
record Story(Consumer<String> out) {
  /** The limit of each wait, long enough for a very busy machine. */
  static final Duration PATIENCE = Duration.ofMinutes(4);

  private static final long POLL_MILLIS = 200;

  /** Returns a client that asks only one peer. */
  static MeshClient clientOf(URI peer) {
    return new MeshClient(List.of(peer), Credentials.NONE, PATIENCE);
  }

  /** Returns the name with which a peer's id begins. */
  static String nameOf(String peerId) {
    return peerId.substring(0, peerId.lastIndexOf('-'));
  }

  void tell(String text) {
    text.lines().forEach(out);
  }

  void show(Table table) {
    out.accept("");
    table.lines().forEach(line -> out.accept("  " + line));
    out.accept("");
  }

  static void check(boolean holds, String otherwise) {
    if (!holds) {
      throw new CliException(ExitCode.FAILED, "the scene has failed: " + otherwise);
    }
  }

  static <T> T awaitValue(String what, Supplier<Optional<T>> look) {
    return Pause.untilFound(PATIENCE, POLL_MILLIS, look)
        .orElseThrow(() ->
            CliException.timedOut(
                "the scene has waited %d s in vain until %s"
                    .formatted(PATIENCE.toSeconds(), what)));
  }

  static void await(String what, BooleanSupplier condition) {
    awaitValue(what, () -> Optional.of(condition.getAsBoolean()).filter(holds -> holds));
  }
}
