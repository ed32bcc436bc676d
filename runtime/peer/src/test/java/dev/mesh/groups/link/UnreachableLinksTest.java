package dev.mesh.groups.link;

import static dev.mesh.groups.link.LinkEndpoints.A;
import static dev.mesh.groups.link.LinkEndpoints.B;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.discovery.HostPort;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnreachableLinksTest {
  private long nowNanos;
  private final UnreachableLinks links = new UnreachableLinks(() -> nowNanos);

  @Test
  void namesAPortUntilThePeerAnswersThere() {
    failEach(Duration.ofSeconds(1), 5);
    assertEquals(List.of(), named());
    failEach(Duration.ofSeconds(1), 1);
    assertEquals(List.of("the link port of b, [::1]:7601, cannot be reached from a"), named());
    links.onReached(B);
    assertEquals(List.of(), named());
  }

  @Test
  void forgetsAPeerThatTellsNoAddressAnyMore() {
    failEach(Duration.ofSeconds(1), 10);
    nowNanos += Duration.ofMinutes(1).toNanos();
    assertEquals(List.of(), named());
  }

  @Test
  void ignoresFailuresThatAreFarApart() {
    failEach(Duration.ofMinutes(1), 10);
    assertEquals(List.of(), named());
  }

  private void failEach(Duration pause, int times) {
    for (int i = 0; i < times; i++) {
      nowNanos += pause.toNanos();
      links.onNotReached(B, new HostPort("::1", 7601));
    }
  }

  private List<String> named() {
    return links.findings(A).stream().map(Finding::what).toList();
  }
}
