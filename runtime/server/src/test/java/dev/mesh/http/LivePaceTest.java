package dev.mesh.http;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class LivePaceTest {
  @Test
  void readsAYoungStreamMoreOftenThanAnOldOne() {
    assertEquals(ofSeconds(1), LivePace.pause("/v1/status", ofSeconds(9), ofMillis(5)));
    assertEquals(ofSeconds(6), LivePace.pause("/v1/status", ofSeconds(10), ofMillis(5)));
    assertEquals(ofSeconds(3), LivePace.pause("/v1/locks", ofSeconds(10), ofMillis(5)));
  }

  @Test
  void pausesLongerAfterASlowReadButNotForEver() {
    assertEquals(ofSeconds(2), LivePace.pause("/v1/tasks", ofSeconds(1), ofMillis(500)));
    assertEquals(ofSeconds(10), LivePace.pause("/v1/tasks", ofMinutes(1), ofMillis(500)));
    assertEquals(ofSeconds(20), LivePace.pause("/v1/tasks", ofMinutes(1), ofSeconds(30)));
  }
}
