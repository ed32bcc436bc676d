package dev.mesh.multijvm.chaos;

import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.protocols.GroupId;
import dev.mesh.testkit.TestPeer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * Finds the leader of the group that stores a namespace of the shared memory, by asking the peers.
 * Peers are numbered from 0. Used by one thread.
 */
final class Leaders {
  /** The peer number that means "no peer". */
  static final int NONE = -1;

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final TestMesh mesh;
  private final List<String> ids;
  private final GroupId group;

  /**
   * @param mesh the mesh, whose peers must all answer
   */
  Leaders(TestMesh mesh, String namespace) {
    this.mesh = mesh;
    this.group =
        new GroupId(
            mesh.peer(0)
                .client()
                .get("/v1/memory/" + namespace + "?usage=true")
                .body()
                .path("group")
                .asInt());
    this.ids = mesh.peers().stream().map(peer -> peer.client().id()).toList();
  }

  List<Integer> all() {
    return IntStream.range(0, ids.size()).boxed().toList();
  }

  List<Integer> others(int peer) {
    return all().stream().filter(other -> other != peer).toList();
  }

  /**
   * Waits until all of these peers report the same leader, and returns it.
   *
   * @param not a former leader to ignore, or {@link #NONE}
   */
  int await(List<Integer> peers, int not) {
    return Awaitility.await("the peers " + peers + " report one leader other than " + not)
        .atMost(TestPeer.TIMEOUT)
        .pollInterval(POLL_INTERVAL)
        .until(() -> named(peers), leader -> leader != NONE && leader != not);
  }

  private int named(List<Integer> peers) {
    Set<Optional<String>> named =
        peers.stream()
            .map(peer -> mesh.peer(peer).client().leader(group))
            .collect(Collectors.toSet());
    return named.size() == 1 ? named.iterator().next().map(ids::indexOf).orElse(NONE) : NONE;
  }
}
