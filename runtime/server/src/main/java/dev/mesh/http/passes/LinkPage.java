package dev.mesh.http.passes;

import dev.mesh.http.body.Response;
import dev.mesh.protocols.Bytes;
import java.util.regex.Pattern;

/**
 * The pages that a person sees who opens a pass as a link. Opening sends nothing, because mail
 * programs open links to scan them. The page has a button that does.
 */
final class LinkPage {
  private static final String POLICY =
      "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'";

  private static final String PAGE =
      """
      <!doctype html>
      <meta charset="utf-8">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      <meta name="color-scheme" content="light dark">
      <title>%1$s</title>
      <style>body, button { font: 1.2rem system-ui; text-align: center; padding: 1rem 2rem }</style>
      <body>%2$s
      """;

  /**
   * Matches a control or invisible character, like {@code dom.js} of the status page. Tabs, line
   * breaks and the visible signs of Arabic and other scripts stay. So do the joiners, unless they
   * follow an ASCII character.
   */
  private static final Pattern UNSEEN =
      Pattern.compile(
          "[\\p{Cc}\\p{Zl}\\p{Zp}\\p{Cf}&&[^\\t\\n\\r\\p{IsJoin_Control}"
              + "\\x{600}-\\x{605}\\x{6DD}\\x{70F}\\x{890}\\x{891}\\x{8E2}\\x{110BD}\\x{110CD}]]"
              + "|\\r(?!\\n)|(?<!\\P{ASCII})\\p{IsJoin_Control}");

  private LinkPage() {}

  static Response asking(String label) {
    return page(200, label, "<form method=\"post\"><button>%s</button></form>");
  }

  static Response saying(int status, String text) {
    return page(status, text, "<p>%s</p>");
  }

  private static Response page(int status, String text, String body) {
    String visible =
        UNSEEN.matcher(text).replaceAll(it -> "⟨U+%04X⟩".formatted(it.group().codePointAt(0)));
    String safe = visible.replace("&", "&amp;").replace("<", "&lt;");
    return Response.of(
            status,
            "text/html; charset=utf-8",
            Bytes.utf8(PAGE.formatted(safe, body.formatted(safe))))
        .withHeader("Content-Security-Policy", POLICY)
        .withHeader("Referrer-Policy", "same-origin");
  }
}
