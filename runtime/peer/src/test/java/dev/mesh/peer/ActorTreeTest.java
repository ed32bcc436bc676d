package dev.mesh.peer;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.MeshOfOne;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.placement.HashPlacement;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.jdk.javaapi.CollectionConverters;

/** The actors of a peer are those that the manual draws, on the dispatchers that it names. */
class ActorTreeTest {
  private static final Path MANUAL = Path.of("../docs/internals/architecture.md");
  private static final Path PICTURE = Path.of("../actors.svg");
  private static final Pattern PICTURED_ACTOR = Pattern.compile("data-actor=\"([^\"]+)\"");
  private static final Map<String, String> DISPATCHERS =
      Map.of(
          "pekko.actor.default-dispatcher", "default",
          "pekko.actor.default-blocking-io-dispatcher", "blocking",
          "mesh.replication.loop", "loop",
          "mesh.replication.disk-dispatcher", "disk",
          "mesh.replication.dispatcher", "routers",
          "mesh.heartbeat.dispatcher", "own");

  @TempDir Path folder;

  @Test
  void theGuardianHasTheChildrenThatTheManualDraws() throws IOException {
    Set<String> drawn = drawnTree();
    String settings = "mesh.pbft.trust-list = \"%s\"".formatted(trustList());
    try (MeshOfOne app = MeshOfOne.start(folder.resolve("peer"), settings)) {
      app.mesh().ready().toCompletableFuture().join();
      Peer peer = Peer.get(app.system());
      String path = "/system/" + PeerRefs.guardian(peer.state().incarnation());
      ActorRef guardian =
          app.system()
              .classicSystem()
              .actorSelection(path)
              .resolveOne(Duration.ofMinutes(1))
              .toCompletableFuture()
              .join();
      await()
          .untilAsserted(() -> {
            assertEquals(Set.of(0), peer.shards().hosted().get("ledgers"));
            assertEquals(HashPlacement.SHARDS, peer.shards().hosted().get("hash").size());
          });
      await()
          .atMost(scaledSeconds(30))
          .untilAsserted(() -> assertEquals(drawn, descendants("", guardian)));
    }
  }

  @Test
  void thePictureInTheReadmeShowsAPartOfThatTree() throws IOException {
    List<String> paths = drawnTree().stream().map(it -> it.split(" ", -1)[0]).toList();
    List<String> pictured =
        PICTURED_ACTOR.matcher(Files.readString(PICTURE)).results().map(it -> it.group(1)).toList();
    assertFalse(pictured.isEmpty());
    assertEquals(List.of(), pictured.stream().filter(it -> !paths.contains(it)).toList());
  }

  /** Returns the path and the dispatcher of each actor. Numbers become N, and groups NAME. */
  private static Set<String> descendants(String prefix, ActorRef parent) {
    Set<String> found = new TreeSet<>();
    for (ActorRef child : CollectionConverters.asJava(((ActorRefWithCell) parent).children())) {
      String name = child.path().name().replaceAll("\\d+", "N").replaceAll("^pbft-.*", "pbft-NAME");
      if (!name.startsWith("$")) { // anonymous actors serve one request
        String dispatcher = ((ActorRefWithCell) child).underlying().props().dispatcher();
        found.add(prefix + name + " " + DISPATCHERS.getOrDefault(dispatcher, dispatcher));
        found.addAll(descendants(prefix + name + "/", child));
      }
    }
    return found;
  }

  /** Reads the drawing: a name, indented by its depth, then a dispatcher and a description. */
  private static Set<String> drawnTree() throws IOException {
    List<String> parents = new ArrayList<>();
    Set<String> drawn = new TreeSet<>();
    Files.readAllLines(MANUAL).stream()
        .dropWhile(line -> !line.startsWith("    PeerGuardian"))
        .skip(1)
        .takeWhile(line -> !line.isBlank())
        .forEach(line -> {
          int depth = (line.length() - line.stripLeading().length()) / 2 - 3;
          String[] words = line.strip().split(" +", 3);
          parents.subList(depth, parents.size()).clear();
          parents.add(words[0]);
          drawn.add(String.join("/", parents) + " " + words[1]);
        });
    return drawn;
  }

  /** Writes a list in which this peer is a client of four replicas that do not run. */
  private Path trustList() throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add(
        TrustList.line(
            "peer", TrustList.CLIENT, SigningKey.in(folder.resolve("peer")).publicKey()));
    for (String name : List.of("a", "b", "c", "d")) {
      try (ServerSocket free = new ServerSocket(0)) {
        String address = "127.0.0.1:" + free.getLocalPort();
        lines.add(TrustList.line(name, address, SigningKey.generate().publicKey()));
      }
    }
    return Files.write(folder.resolve("trust-list"), lines);
  }
}
