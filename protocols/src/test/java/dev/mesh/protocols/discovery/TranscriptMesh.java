package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Bootstrap.Effect;
import dev.mesh.protocols.discovery.Bootstrap.Input;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/**
 * Runs the peers of a new mesh according to the commands of a transcript. Disks answer at once
 * unless they are stopped.
 */
final class TranscriptMesh {
  private static final long CONTACT_TIMEOUT_MILLIS = 3_000;

  private record Sent(PeerId to, Announcement announcement) {}

  /** The content of a peer's data folder. */
  private record Folder(Optional<FoundingSet> promise, Optional<FoundedMesh> mesh) {
    static final Folder EMPTY = new Folder(Optional.empty(), Optional.empty());
  }

  private final Map<PeerId, Bootstrap> running = new TreeMap<>();
  private final Map<PeerId, Folder> folders = new HashMap<>();
  private final Set<PeerId> stoppedDisks = new HashSet<>();
  private final Queue<Sent> sent = new ArrayDeque<>();
  private final List<String> lines = new ArrayList<>();
  private long nowMillis;

  List<String> execute(String command) {
    lines.clear();
    List<String> words = List.of(command.split(" "));
    PeerId peer = words.size() > 1 ? new PeerId(words.get(1)) : null;
    switch (words.get(0)) {
      case "start" -> start(peer, Integer.parseInt(words.get(2)));
      case "crash" -> running.remove(peer);
      case "stop-disk" -> stoppedDisks.add(peer);
      case "greet" -> greet();
      default -> throw new IllegalArgumentException("unknown command '" + command + "'");
    }
    return List.copyOf(lines);
  }

  private void start(PeerId peer, int expect) {
    stoppedDisks.remove(peer);
    Folder folder = folders.getOrDefault(peer, Folder.EMPTY);
    Bootstrap bootstrap =
        new Bootstrap(peer, expect, CONTACT_TIMEOUT_MILLIS, folder.promise(), folder.mesh());
    running.put(peer, bootstrap);
    carryOut(peer, bootstrap.start(nowMillis));
  }

  /** Lets all peers greet each other until nobody has news. */
  private void greet() {
    nowMillis += CONTACT_TIMEOUT_MILLIS + 1; // crashed peers no longer count
    running.forEach((peer, bootstrap) -> sendToAll(peer, bootstrap.announcement()));
    while (!sent.isEmpty()) {
      Sent next = sent.remove();
      if (running.containsKey(next.to())) {
        handle(next.to(), new Input.AnnouncementReceived(nowMillis, next.announcement()));
      }
    }
  }

  private void sendToAll(PeerId from, Announcement announcement) {
    running.keySet().stream()
        .filter(to -> !to.equals(from))
        .forEach(to -> sent.add(new Sent(to, announcement)));
  }

  private void handle(PeerId peer, Input input) {
    carryOut(peer, running.get(peer).handle(input));
  }

  private void carryOut(PeerId peer, List<Effect> effects) {
    for (Effect effect : effects) {
      if (effect instanceof Effect.StorePromise it) {
        write(peer, "promises itself to " + it.promise());
        if (!stoppedDisks.contains(peer)) {
          folders.put(peer, new Folder(Optional.of(it.promise()), Optional.empty()));
          handle(peer, new Input.PromiseStored(it.promise()));
        }
      } else if (effect instanceof Effect.StoreMesh it) {
        Folder before = folders.getOrDefault(peer, Folder.EMPTY);
        folders.put(peer, new Folder(before.promise(), Optional.of(it.mesh())));
        handle(peer, new Input.MeshStored(it.mesh()));
      } else if (effect instanceof Effect.MeshJoined it) {
        String role = it.asFounder() ? "founder" : "member";
        write(peer, "is a %s of the mesh of %s".formatted(role, it.mesh().founders()));
      } else if (effect instanceof Effect.Announce it) {
        sendToAll(peer, it.announcement());
      } else if (effect instanceof Effect.Warn it) {
        write(peer, "warns: " + it.message());
      } else if (effect instanceof Effect.Stuck it) {
        write(peer, "is stuck: " + it.message());
      }
    }
  }

  private void write(PeerId peer, String text) {
    lines.add(peer + " " + text);
  }
}
