package dev.mesh.http;

import java.util.List;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Serves the web page that shows the live status of the mesh. Its files are in the resource folder
 * {@code mesh-page}. The files contain no mesh data, so they are served without a token.
 */
final class PageRoutes extends AllDirectives {
  private static final Pattern FILE = Pattern.compile("[a-z]+\\.(?:js|css|svg)");

  /**
   * These headers forbid content from other origins, inline scripts, and embedding the page in a
   * frame.
   */
  private static final List<HttpHeader> HEADERS =
      List.of(
          RawHeader.create(
              "Content-Security-Policy",
              "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"),
          RawHeader.create("X-Content-Type-Options", "nosniff"),
          RawHeader.create("Cache-Control", "no-store"));

  Route route() {
    return concat(
        pathSingleSlash(() -> file("index.html")),
        path(PathMatchers.segment("page").slash(PathMatchers.segment(FILE)), this::file));
  }

  private Route file(String name) {
    return respondWithHeaders(HEADERS, () -> getFromResource("mesh-page/" + name));
  }
}
