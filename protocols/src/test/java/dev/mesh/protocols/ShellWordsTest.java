package dev.mesh.protocols;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class ShellWordsTest {
  @Test
  void quotesOnlyWhatAShellWouldChange() {
    assertEquals("http://a:1/b.c,d=e", ShellWords.quote("http://a:1/b.c,d=e"));
    assertEquals("''", ShellWords.quote(""));
    assertEquals("'~/a b*'", ShellWords.quote("~/a b*"));
    assertEquals("'it'\\''s'", ShellWords.quote("it's"));
  }

  @Test
  void escapesControlCharactersAndBytesThatAreNotUtf8() {
    assertEquals("$'a\\0121\\047'", ShellWords.quote("a\n1'"));
    assertEquals("$'caf\\351'", ShellWords.quote(new byte[] {'c', 'a', 'f', (byte) 0xe9}));
  }

  @Test
  void keepsALeadingDashFromBecomingAnOption() {
    assertEquals("-- -x", ShellWords.operand("-x"));
    assertEquals("./-x", ShellWords.path("-x"));
    assertEquals("--kind=-h", ShellWords.option("--kind", "-h"));
    assertEquals("--kind h", ShellWords.option("--kind", "h"));
  }
}
