package dev.mesh.http.passes;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class LinkPageTest {
  private static final String JOINER = Character.toString(0x200D);

  private static void assertShown(String expected, String label) {
    String page = LinkPage.asking(label).body().asUtf8();
    assertTrue(page.contains("<title>" + expected + "</title>"), page);
    assertTrue(page.contains("<button>" + expected + "</button>"), page);
  }

  @Test
  void showsTheCodesOfCharactersThatHideOrReorderText() {
    assertShown("Pay ⟨U+202E⟩001", "Pay " + Character.toString(0x202E) + "001");
    assertShown("a⟨U+0000⟩⟨U+000D⟩⟨U+E0041⟩", "a\0\r" + Character.toString(0xE0041));
    assertShown("a⟨U+200D⟩b", "a" + JOINER + "b");
  }

  @Test
  void keepsEmojiAndLineBreaks() {
    String label = "👩" + JOINER + "💻\r\n\té $1" + Character.toString(0x600);
    assertShown(label, label);
  }
}
