package dev.mesh.http.workers;

import dev.mesh.client.operator.Done;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.http.api.Problem;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.messages.Answer;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An operator's request to drain a worker, or to end a drain.
 *
 * @param worker a program's {@code NAME} or {@code NAME@INSTANCE}, or a peer's id. A peer's name
 *     does not count, because a program on the same machine may have had that name
 */
record DrainRequest(String worker, boolean isDrained) {
  private static final Pattern WORKER = Pattern.compile("[A-Za-z0-9._-]{1,100}(@[0-9a-f]{8})?");

  DrainRequest {
    if (!WORKER.matcher(worker).matches()) {
      throw Problem.invalid(
          "'%.120s' cannot name a worker; give NAME or NAME@INSTANCE, like mailer@0a1b2c3d, as 'mesh workers' lists it"
              .formatted(worker));
    }
  }

  /**
   * Returns whether the request names a peer, and not a program.
   *
   * @throws Problem if it names neither, or if the worker would stay drained
   */
  boolean isForPeer(Answer.Workers all, List<PeerInfo> peers) {
    String name = nameIn(worker);
    if (!isDrained && !name.equals(worker) && all.drains().contains(name)) {
      throw new Problem(
          409,
          "conflict",
          "all workers with the name '%s' are drained, not only '%s'; %s"
              .formatted(name, worker, howToUndo(name)));
    } else if (programs(all).anyMatch(it -> it.equals(worker) || nameIn(it).equals(worker))) {
      return false;
    } else if (peers.stream().anyMatch(it -> it.id().equals(worker))) {
      return true;
    } else if (all.isCut()) {
      return false; // the program may be one of those that did not fit
    }
    String remedy =
        peers.stream()
            .map(PeerInfo::id)
            .filter(it -> new PeerId(it).name().equals(worker))
            .findFirst()
            .map(it -> "for the peer of that name, give its id " + it)
            .orElse("'mesh workers' lists the workers and the drains");
    throw new Problem(
        404, "unknown", "the mesh knows no worker '%s'; %s".formatted(worker, remedy));
  }

  Done.WorkerChange done(boolean isOutside) {
    String message =
        isDrained
            ? "%s gets no new tasks, and finishes those that it has; %s"
                .formatted(worker, howToUndo(worker))
            : worker + " gets new tasks again";
    return new Done.WorkerChange(worker, isOutside, isDrained, message);
  }

  private static Stream<String> programs(Answer.Workers all) {
    return Stream.concat(
        all.workers().stream()
            .map(WorkerView::id)
            .filter(it -> it.isOutside())
            .map(it -> it.text()),
        all.drains().stream());
  }

  private static String nameIn(String id) {
    return id.split("@", 2)[0];
  }

  private static String howToUndo(String drained) {
    return "'mesh workers %s --undo' ends this".formatted(ShellWords.option("--drain", drained));
  }
}
