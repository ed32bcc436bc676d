package dev.mesh.groups.admin;

import static dev.mesh.groups.calls.GroupChangeException.Reason.CONFLICT;

import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Records an operator's choices of leaders in the directory. Thread-safe. */
final class LeaderChoices {
  private final DirectoryClient client;
  private final Supplier<Directory> known;

  LeaderChoices(DirectoryClient client, Supplier<Directory> known) {
    this.client = client;
    this.known = known;
  }

  /** Returns the latest directory; without a majority, the one that this peer knows. */
  CompletionStage<Directory> read() {
    return client.latest().exceptionally(failure -> known.get());
  }

  /** Pins a group to a peer, or removes its pin. */
  CompletionStage<Void> pin(GroupId group, Optional<PeerId> peer) {
    return propose(new DirectoryCommand.PinLeader(group, peer));
  }

  CompletionStage<Void> prefer(Optional<String> zone) {
    return propose(new DirectoryCommand.PreferZone(zone));
  }

  private CompletionStage<Void> propose(DirectoryCommand.ForLeaders command) {
    int level = known.get().levels().current();
    if (level < Build.LEVEL_2) { // the replicas of an older build would stop at the command
      return CompletableFuture.failedStage(
          new GroupChangeException(
              CONFLICT,
              "a lasting choice of leaders needs feature level %d, and the mesh is at level %d; see 'mesh upgrade'"
                  .formatted(Build.LEVEL_2, level)));
    }
    return client
        .propose(command)
        .thenAccept(
            answer -> {
              if (!answer.isDone()) {
                throw new GroupChangeException(CONFLICT, answer.refusal().orElseThrow());
              }
            });
  }
}
