package dev.mesh.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.body.Json;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;
import java.util.TreeMap;

/** A connection on which a test writes HTTP by hand. */
public final class RawClient implements AutoCloseable {
  private final Socket socket;
  private final InputStream in;

  public RawClient(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    in = new BufferedInputStream(socket.getInputStream());
  }

  /** A response. The body of a stream is left unread. */
  public record Answer(int status, Map<String, String> headers, String body) {
    public JsonNode json() {
      return Json.readTree(body.getBytes(UTF_8));
    }

    public String error() {
      return status + " " + json().path("error").asText();
    }
  }

  /** Sends the head of a request, such as {@code GET /path}. */
  public RawClient head(String line, String... headers) throws IOException {
    String more = headers.length == 0 ? "" : String.join("\r\n", headers) + "\r\n";
    return write(line + " HTTP/1.1\r\nHost: 127.0.0.1\r\n" + more + "\r\n");
  }

  public RawClient post(String path, String body) throws IOException {
    String length = "Content-Length: " + body.getBytes(UTF_8).length;
    return head("POST " + path, "Content-Type: application/json", length).write(body);
  }

  public RawClient write(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
    return this;
  }

  public RawClient chunk(String text) throws IOException {
    return write("%x\r\n%s\r\n".formatted(text.getBytes(UTF_8).length, text));
  }

  public RawClient closeOutput() throws IOException {
    socket.shutdownOutput();
    return this;
  }

  public Answer readHead() throws IOException {
    int status = Integer.parseInt(line().split(" ", -1)[1]);
    Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String line = line(); !line.isEmpty(); line = line()) {
      String[] parts = line.split(": ", 2);
      headers.put(parts[0], parts[1]);
    }
    return new Answer(status, headers, "");
  }

  public Answer read() throws IOException {
    Answer head = readHead();
    int length = Integer.parseInt(head.headers().getOrDefault("Content-Length", "0"));
    return new Answer(head.status(), head.headers(), new String(in.readNBytes(length), UTF_8));
  }

  /** Reads one chunk of a stream; the last one is empty. */
  public String readChunk() throws IOException {
    String chunk = new String(in.readNBytes(Integer.parseInt(line(), 16)), UTF_8);
    line();
    return chunk;
  }

  /** Reads until the server closes the connection. */
  public String readRest() throws IOException {
    return new String(in.readAllBytes(), UTF_8);
  }

  private String line() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the connection ended after: " + line.toString(ISO_8859_1));
      }
      line.write(next);
    }
    return line.toString(ISO_8859_1).stripTrailing();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
