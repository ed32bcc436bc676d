package dev.mesh.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OwnAddressTest {
  /** The network of a machine called "two" at 10.0.0.2, which reaches all of 10.0.0.x. */
  private static final class FakeNetwork implements OwnAddress.Network {
    private static final Map<String, String> NAMES =
        Map.of("one", "10.0.0.1", "two", "10.0.0.2", "debian", "127.0.1.1", "far", "192.0.2.1");

    @Override
    public Optional<InetAddress> resolve(String host) {
      boolean literal = Character.isDigit(host.charAt(0));
      return Optional.ofNullable(literal ? host : NAMES.get(host)).map(FakeNetwork::address);
    }

    @Override
    public boolean isThisMachine(InetAddress address) {
      return address.isLoopbackAddress() || address.equals(address("10.0.0.2"));
    }

    @Override
    public Optional<InetAddress> sourceTo(InetAddress address) {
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
  })
  void asksForTheAddressIfTheSeedsDoNotDetermineIt(String seeds, String why) {
    String message = assertThrows(ConfigException.class, () -> of(seeds)).getMessage();
    assertTrue(message.contains(why) && message.contains("--host"), message);
  }

  private static OwnAddress of(String seeds) {
    return OwnAddress.of(List.of(seeds.split(" ")), new FakeNetwork());
  }
}
