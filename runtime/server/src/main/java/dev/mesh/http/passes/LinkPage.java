package dev.mesh.http.passes;

import dev.mesh.http.body.Response;
import dev.mesh.protocols.Bytes;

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

  private LinkPage() {}

  static Response asking(String label) {
    return page(200, label, "<form method=\"post\"><button>%s</button></form>");
  }

  static Response saying(int status, String text) {
    return page(status, text, "<p>%s</p>");
  }

  private static Response page(int status, String text, String body) {
    String safe = text.replace("&", "&amp;").replace("<", "&lt;");
    return Response.of(
            status,
            "text/html; charset=utf-8",
            Bytes.utf8(PAGE.formatted(safe, body.formatted(safe))))
        .withHeader("Content-Security-Policy", POLICY)
        .withHeader("Referrer-Policy", "same-origin");
  }
}
