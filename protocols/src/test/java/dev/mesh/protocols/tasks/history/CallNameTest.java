package dev.mesh.protocols.tasks.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CallNameTest {
  @ParameterizedTest
  @CsvSource({
    "ada@x.org, pay~ada_40x.org",
    "-7, pay~-7",
    "'', pay~",
    "_~:], pay~_5F_7E_3A_5D",
    "é, pay~_C3_A9"
  })
  void anIdSurvivesItsStoredAndItsShownForm(String id, String call) {
    assertEquals(call, CallName.of("pay", id));
    assertEquals("pay[" + id + "]", CallName.show(call));
    assertEquals("retry:" + call + ":2", CallName.parse("retry:pay[" + id + "]:2"));
    assertTrue(CallName.isValid(call) && EntryNames.isChunk(EntryNames.chunk(1, call)));
  }

  @Test
  void aLongIdKeepsItsBeginning() {
    assertEquals("pay~" + "x".repeat(64), CallName.of("pay", "x".repeat(64)));
    assertEquals(
        "pay~" + "x".repeat(31) + "~9537c5fdf120482f7d58d25e9ed583f5",
        CallName.of("pay", "x".repeat(65)));
    assertEquals("pay[abéééé...]", CallName.show(CallName.of("pay", "ab" + "é".repeat(20))));
  }

  @Test
  void refusesHalfACharacter() {
    assertThrows(IllegalArgumentException.class, () -> CallName.of("pay", "\uD83D"));
  }
}
