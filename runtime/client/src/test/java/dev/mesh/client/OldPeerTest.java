package dev.mesh.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.mesh.client.ClientException.Reason;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** A client reads the subject of an error, and the words only if a peer sends no subject. */
class OldPeerTest {

  private static ClientException refusedWith(int status, String fields) throws IOException {
    HttpServer peer =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    byte[] body = ("{" + fields.replace('`', '"') + "}").getBytes(UTF_8);
    peer.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(status, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    peer.start();
    try {
      RemoteMesh mesh = RemoteMesh.at("http://127.0.0.1:" + peer.getAddress().getPort());
      return assertThrows(ClientException.class, () -> mesh.task("t"));
    } finally {
      peer.stop(0);
    }
  }

  @Test
  void tellsAMissingRouteFromAMissingTask() throws IOException {
    String notFound = "`error`:`not-found`,`message`:";
    assertEquals(
        Reason.FAILED, refusedWith(404, notFound + "`other words`,`subject`:`route`").reason());
    assertEquals(Reason.FAILED, refusedWith(404, notFound + "`there is no route '/a'`").reason());
    assertEquals(Reason.NOT_FOUND, refusedWith(404, notFound + "`there is no task 't'`").reason());
  }

  @Test
  void aThingIsMissingWhateverTheCodeOfItsRefusal() throws IOException {
    ClientException missing = refusedWith(404, "`error`:`unknown`,`message`:`no such key`");
    Supplier<String> call =
        () -> {
          throw missing;
        };
    assertTrue(ClientException.unless("not-found", call).isEmpty());
  }

  @Test
  void learnsThatItsTokenHasAnotherName() throws IOException {
    String words = "your token has the name 'a', so you cannot act as 'b'; leave the name out";
    assertTrue(refusedWith(403, "`error`:`forbidden`,`message`:`" + words + "`").isAbout("name"));
  }
}
