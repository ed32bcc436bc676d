package dev.mesh.cli.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OwnAddressTest {
  /** The network of a machine called "two" at 10.0.0.2, which reaches all of 10.0.0.x. */
  private static final class FakeNetwork implements OwnAddress.Network {
    private static final Map<String, String> NAMES =
        Map.of("one", "10.0.0.1", "two", "10.0.0.2", "debian", "127.0.1.1", "far", "192.0.2.1");

    /** The name "late" resolves after this many look-ups. */
    private int lookUpsLeft = 3;

    @Override
    public Optional<InetAddress> resolve(String host) {
      if (host.equals("late") && lookUpsLeft > 0) {
        lookUpsLeft--;
        return Optional.empty();
      } else if (host.equals("late")) {
        return resolve("two");
      }
      boolean literal = Character.isDigit(host.charAt(0)) || host.startsWith("[");
      return Optional.ofNullable(literal ? host : NAMES.get(host)).map(FakeNetwork::address);
    }

    @Override
    public boolean isThisMachine(InetAddress address) {
      return address.isLoopbackAddress() || address.equals(address("10.0.0.2"));
    }

    @Override
    public Optional<InetAddress> sourceTo(InetAddress address) {
      if (address.equals(address("fd00::1"))) {
        return Optional.of(address("fd00::2"));
      }
      return Optional.of(address("10.0.0.2"))
          .filter(source -> address.getHostAddress().startsWith("10."));
    }

    private static InetAddress address(String literal) {
      try {
        return InetAddress.getByName(literal);
      } catch (UnknownHostException e) {
        throw new IllegalArgumentException(e);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1:7600 10.0.0.2:7600 10.0.0.3:7600, 10.0.0.2",
    "one:7600 two:7600,                         two",
    "one:7600 three:7600,                       10.0.0.2",
    "127.0.0.1:7601 127.0.0.1:7602,             127.0.0.1",
    "[::1]:7601 [::1]:7602,                     [::1]",
    "[fd00::1]:7600,                            [fd00::2]",
  })
  void usesTheSeedOfThisMachineOrTheAddressThatReachesTheSeeds(String seeds, String expected) {
    assertEquals(new OwnAddress(expected, Optional.empty()), of(seeds));
  }

  @Test
  void usesLoopbackWithoutSeeds() {
    assertEquals("127.0.0.1", OwnAddress.of(List.of(), new FakeNetwork()).hostname());
  }

  /** Debian's /etc/hosts maps the machine's own name to 127.0.1.1. */
  @Test
  void listensOnAReachableAddressIfTheNameIsLoopback() {
    assertEquals(
        new OwnAddress("debian", Optional.of(FakeNetwork.address("10.0.0.2"))),
        of("one:7600 debian:7600"));
  }

  @ParameterizedTest
  @CsvSource({
    "nowhere:7600,                none of them",
    "far:7600,                    none of them",
    "two:7601 10.0.0.2:7602,      two",
    "10.0.0.1:7600 127.0.0.1:7600, 127.0.0.1",
    "[fd00::1]:7600 [::1]:7600,   [::1]",
  })
  void asksForTheAddressIfTheSeedsDoNotDetermineIt(String seeds, String why) {
    String message = assertThrows(ConfigException.class, () -> of(seeds)).getMessage();
    assertTrue(message.contains(why) && message.contains("--host"), message);
  }

  @Test
  void putsAnIpv6AddressIntoBrackets() {
    assertEquals(
        "[::1]", config(OwnAddress.HOSTNAME + " = \"::1\"").getString(OwnAddress.HOSTNAME));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mesh.seeds = [\"late:1\"]",
        OwnAddress.HOSTNAME + " = late",
        "mesh.http.host = late"
      })
  void waitsForANameAndThenGivesUp(String setting) {
    FakeNetwork network = new FakeNetwork();
    NetworkWait wait = new NetworkWait(config(setting), network);
    NodeException late =
        assertThrows(NodeException.class, () -> wait.run(Duration.ZERO, Duration.ZERO));
    assertTrue(late.getMessage().contains("late"), late.getMessage());
    wait.run(Duration.ofMinutes(5), Duration.ZERO);
    assertEquals(0, network.lookUpsLeft);
  }

  private static Config config(String settings) {
    return MeshNode.configuration(ConfigFactory.parseString(settings));
  }

  private static OwnAddress of(String seeds) {
    return OwnAddress.of(List.of(seeds.split(" ")), new FakeNetwork());
  }
}
