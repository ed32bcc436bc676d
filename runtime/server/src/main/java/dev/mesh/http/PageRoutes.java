package dev.mesh.http;

import static java.nio.charset.StandardCharsets.UTF_8;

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
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Serves the web page that shows the live status of the mesh. Its files are in the resource folder
 * {@code mesh-page}. The files contain no mesh data, so they are served without a token. A browser
 * keeps them until the peer restarts.
 */
final class PageRoutes {
  private static final Pattern FILE =
      Pattern.compile("(?:[0-9a-f]{8}/)?(?<name>[a-z]+\\.(?<type>js|css|svg))");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=UTF-8",
          "js", "application/javascript; charset=UTF-8",
          "css", "text/css; charset=UTF-8",
          "svg", "image/svg+xml");

  /** Forbids content from other origins, inline scripts, and embedding the page in a frame. */
  private static final String POLICY =
      "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private static final String KEEP = "max-age=86400, immutable";

  /** A folder whose name is new at each start. Relative imports between the files stay in it. */
  private final String edition = UUID.randomUUID().toString().substring(0, 8) + "/";

  /** Returns the routes. They ignore the query, to which links and browsers add their own. */
  List<Route> routes() {
    return Stream.of(
            Route.get("/", Route.atOnce(this::index)),
            Route.get("/page/{file...}", Route.atOnce(this::part)))
        .map(route -> route.with(Route.Trait.PUBLIC).with(Route.Trait.OWN_PARAMETERS))
        .toList();
  }

  private Response index(Call call) {
    String html = new String(read("index.html"), UTF_8).replace("\"page/", "\"page/" + edition);
    return answer("html", html.getBytes(UTF_8), call);
  }

  /**
   * Serves a file of any edition, because a tab outlives a restart, and a proxy may change the
   * peer. Browsers may keep only the files of this edition.
   */
  private Response part(Call call) {
    String path = call.path("file");
    Matcher file = FILE.matcher(path);
    if (!file.matches()) {
      throw notFound(path);
    }
    return answer(file.group("type"), read(file.group("name")), call)
        .withHeader("Cache-Control", path.startsWith(edition) ? KEEP : "no-store");
  }

  private static byte[] read(String name) {
    try (InputStream file = PageRoutes.class.getResourceAsStream("/mesh-page/" + name)) {
      if (file == null) {
        throw notFound(name);
      }
      return file.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Response answer(String type, byte[] content, Call call) {
    String etag = "\"%x\"".formatted(Arrays.hashCode(content));
    boolean isKnown = call.header("If-None-Match").filter(etag::equals).isPresent();
    return (isKnown
            ? Response.empty(Response.NOT_MODIFIED)
            : Response.of(200, TYPES.get(type), Bytes.wrap(content)))
        .withHeader("ETag", etag)
        .withHeader("Content-Security-Policy", POLICY)
        .withHeader("X-Content-Type-Options", "nosniff");
  }

  private static Problem notFound(String name) {
    return new Problem(404, "not-found", "the page has no file '%.100s'; open /".formatted(name));
  }
}
