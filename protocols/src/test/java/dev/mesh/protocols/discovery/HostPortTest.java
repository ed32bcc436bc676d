package dev.mesh.protocols.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostPortTest {
  @ParameterizedTest
  @ValueSource(strings = {"a.b:1", "10.0.0.5:65535", "[::1]:7600", "[fe80::1%eth0]:7600"})
  void keepsTheSpelling(String text) {
    assertEquals(text, HostPort.parse(text).orElseThrow().toString());
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "a:0", "a:65536", ":1", "::1:7600", "[::1]", "[a]:1", "[::1:7600"})
  void refusesOtherForms(String text) {
    assertEquals(Optional.empty(), HostPort.parse(text));
  }

  @Test
  void putsABareIpv6AddressIntoBrackets() {
    assertEquals("[fd00::5]:1", new HostPort("fd00::5", 1).toString());
  }
}
