package dev.mesh.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CredentialsTest {
  @Test
  void dropsTheMarkAndTheLineEndOfAToken() {
    assertEquals(Optional.of("4711"), Credentials.NONE.withToken("\uFEFF4711").checkedToken());
    assertEquals(Optional.of("4711"), Credentials.NONE.withToken("4711\r\n").checkedToken());
  }

  @Test
  void neverShowsAToken() {
    for (String token : List.of("4711\nmore", "4711\0", "4711€")) {
      Credentials it = Credentials.NONE.withToken(token);
      String said = it + " " + assertThrows(IllegalArgumentException.class, it::checkedToken);
      assertFalse(said.contains("4711"), said);
    }
  }
}
