package dev.mesh.http;

import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Serves the web page that shows the live status of the mesh. Its files are in the resource folder
 * {@code mesh-page}. The files contain no mesh data, so they are served without a token.
 */
final class PageRoutes {
  private static final Pattern FILE = Pattern.compile("[a-z]+\\.(?:js|css|svg)");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=UTF-8",
          "js", "application/javascript; charset=UTF-8",
          "css", "text/css; charset=UTF-8",
          "svg", "image/svg+xml");

  /** Forbids content from other origins, inline scripts, and embedding the page in a frame. */
  private static final String POLICY =
      "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  /** Returns the routes. They ignore the query, to which links and browsers add their own. */
  List<Route> routes() {
    return Stream.of(
            Route.get("/", Route.atOnce(call -> file("index.html", call))),
            Route.get("/page/{file}", Route.atOnce(call -> part(call.path("file"), call))))
        .map(route -> route.with(Route.Trait.PUBLIC).with(Route.Trait.OWN_PARAMETERS))
        .toList();
  }

  private static Response part(String name, Call call) {
    if (!FILE.matcher(name).matches()) {
      throw notFound(name);
    }
    return file(name, call);
  }

  private static Response file(String name, Call call) {
    try (InputStream file = PageRoutes.class.getResourceAsStream("/mesh-page/" + name)) {
      if (file == null) {
        throw notFound(name);
      }
      String type = TYPES.get(name.substring(name.indexOf('.') + 1));
      byte[] content = file.readAllBytes();
      String etag = "\"%x\"".formatted(Arrays.hashCode(content));
      boolean isKnown = call.header("If-None-Match").filter(etag::equals).isPresent();
      return (isKnown ? Response.empty(304) : Response.of(200, type, Bytes.wrap(content)))
          .withHeader("ETag", etag)
          .withHeader("Content-Security-Policy", POLICY)
          .withHeader("X-Content-Type-Options", "nosniff")
          .withHeader("Cache-Control", "no-store");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Problem notFound(String name) {
    return new Problem(404, "not-found", "the page has no file '%.100s'; open /".formatted(name));
  }
}
