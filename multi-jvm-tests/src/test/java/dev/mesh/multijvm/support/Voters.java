package dev.mesh.multijvm.support;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Waits for changes of the voters of groups. */
public final class Voters {
  private Voters() {}

  /** Waits until each group has this number of voters. */
  public static void awaitCounts(TestClient client, int count) {
    await(count + " voters of each group")
        .atMost(TestPeer.TIMEOUT)
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(() ->
            assertEquals(
                Set.of(count),
                client.voters().values().stream().map(Set::size).collect(Collectors.toSet())));
  }

  /**
   * Waits until a peer is no longer a voter of any group, and each group has {@code voters} other
   * voters.
   */
  public static void awaitReplaced(TestClient client, String peer, int voters) {
    await(peer + " is replaced")
        .atMost(TestPeer.TIMEOUT)
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(() -> {
          Map<Integer, Set<String>> groups = client.voters();
          assertEquals(List.of(), groupsOf(peer, groups));
          groups.forEach((group, ids) -> assertEquals(voters, ids.size(), "group " + group));
        });
  }

  /** Waits until a peer is a voter of at least one group. */
  public static void awaitVoter(TestClient client, String peer) {
    await(peer + " is a voter")
        .atMost(TestPeer.TIMEOUT)
        .ignoreException(UncheckedIOException.class)
        .until(() -> !groupsOf(peer, client.voters()).isEmpty());
  }

  private static List<Integer> groupsOf(String peer, Map<Integer, Set<String>> voters) {
    return voters.entrySet().stream()
        .filter(group -> group.getValue().contains(peer))
        .map(Map.Entry::getKey)
        .toList();
  }
}
