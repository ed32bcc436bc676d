package dev.mesh.alerts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import org.junit.jupiter.api.Test;

class ErrorPatternTest {
  private static void assertTogether(String first, String second) {
    assertEquals(ErrorPattern.of(first, "order-ann"), ErrorPattern.of(second, "bob"));
  }

  private static void assertApart(String first, String second) {
    assertNotEquals(ErrorPattern.idOf(first, "a"), ErrorPattern.idOf(second, "b"));
  }

  @Test
  void ignoresNumbers() {
    assertTogether(
        "no answer after 5 ms at 10.0.0.7:80.", "no answer after -1,200.5 ms at db1:5432.");
    assertTogether("rows [1, 2, 3] are locked", "rows [7] are locked");
    assertTogether("late since 2030-01-01T10:00:00Z", "late since 2031-12-31T23:59:59.5Z");
  }

  @Test
  void ignoresIds() {
    assertTogether("no user 3f2b8c1e-9d4a-4b7e-8a21-0c5d6e7f8a9b", "no user deadbeef");
    assertTogether("cannot ship 'order-ann' today", "cannot ship 'bob' today");
    assertTogether("cannot ship order-ann", "cannot ship 17");
    assertTogether("task 'build', which it waits for", "task 'fetch', which it waits for");
    assertTogether("ann@example.org has bounced", "bob@example.com has bounced");
  }

  @Test
  void ignoresPathsAndColours() {
    assertTogether("/var/in/cat (No such file)", "C:\\in\\dog (No such file)");
    assertTogether("cannot open '/home/my files/a': denied", "cannot open 'report.csv': denied");
    assertTogether("cat: '/in/c d': missing", "cat: /in/a: missing");
    assertTogether("GET https://a.org/x?q=a&r=b: refused", "GET http://b.org: refused");
    assertTogether("\u001b[31mbroken\u001b[0m\n", "broken");
  }

  @Test
  void ignoresTheArgumentsAndTheOutputOfACommand() {
    assertTogether(
        "'convert cat' ended with exit code 1: no ink\nstandard output: miaow",
        "'convert -v dog' ended with exit code 2: no ink\n{\"stdout\":\"woof\"}");
    assertApart("'cp a' ended with exit code 1", "'mv a' ended with exit code 1");
    assertApart("'cp a' ended with exit code 1: full", "'cp a' ended with exit code 1: denied");
  }

  @Test
  void keepsOtherDifferences() {
    assertApart("java.io.IOException: 1", "java.lang.IllegalStateException: 1");
    assertApart("Http2Exception: closed", "Base64Exception: closed");
    assertApart("the field 'name' is missing", "the field 'price' is missing");
    assertApart("size=1 is too high", "depth=1 is too high");
    assertApart("Traceback:\n  KeyError", "Traceback:\n  ValueError");
  }

  @Test
  void anIdThatIsAWordStaysInTheMessage() {
    assertEquals(ErrorPattern.of("not a number", "a"), ErrorPattern.of("not a number", "b"));
  }
}
