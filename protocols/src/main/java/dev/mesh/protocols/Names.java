package dev.mesh.protocols;

/**
 * Validates names and ids. The check runs for many messages, so it uses a plain loop; a regular
 * expression would be much slower.
 */
public final class Names {
  private Names() {}

  /**
   * Returns whether {@code text} has 1 to {@code maxLength} characters, each of them an ASCII
   * letter, a digit or one of {@code others}.
   */
  public static boolean isValid(String text, int maxLength, String others) {
    if (text.isEmpty() || text.length() > maxLength) {
      return false;
    }
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      boolean isLetterOrDigit =
          (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z');
      if (!isLetterOrDigit && others.indexOf(c) < 0) {
        return false;
      }
    }
    return true;
  }
}
