package dev.mesh.http.wire;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Target;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Fuzzes the bytes of a connection, cut into reads at any place. No answer may be a server error,
 * every exchange must end, and all memory must be given back.
 */
public final class ConnectionFuzzer {
  private static final Duration LONG = Duration.ofHours(1);
  private static final Limits LIMITS = new Limits(8, 100_000, 10_000, LONG, LONG);
  private static final List<String> PIECES =
      List.of(
          "GET /a?b=c HTTP/1.1\r\n",
          "POST /%41 HTTP/1.1\r\n",
          "HEAD /stream HTTP/1.0\r\n",
          "POST /stream HTTP/1.1\r\n",
          "Content-Length: 5\r\n",
          "Content-Length: 6000\r\n",
          "Transfer-Encoding: chunked\r\n",
          "Expect: 100-continue\r\n",
          "Connection: close\r\n",
          "\r\n",
          "3\r\nabc\r\n",
          "1770\r\n",
          "0\r\n\r\n",
          "x".repeat(6_000));

  private ConnectionFuzzer() {}

  public static void fuzzerTestOneInput(FuzzedDataProvider data) {
    List<Exchange> exchanges = new ArrayList<>();
    Service service =
        Service.of(
            exchange -> {
              exchanges.add(exchange);
              return answer(exchange);
            },
            exchange -> false,
            exchange -> false,
            LIMITS);
    EmbeddedChannel channel = new EmbeddedChannel();
    var _ = new Connection(channel, service, Optional.empty());
    while (data.remainingBytes() > 0 && channel.isActive()) {
      byte[] read =
          data.consumeInt(0, 3) == 0
              ? data.consumeBytes(data.consumeInt(1, 40))
              : data.pickValue(PIECES).getBytes(StandardCharsets.US_ASCII);
      channel.writeInbound(Unpooled.wrappedBuffer(read));
    }
    channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    channel.finish();
    check(!output(channel).contains("\"error\":\"internal\""), "the server failed");
    check(
        exchanges.stream().allMatch(it -> it.ended().toCompletableFuture().isDone()),
        "an exchange is open");
    check(service.memory().tryTake(LIMITS.memoryBytes()), "memory is still reserved");
    check(service.streams().tryTake(LIMITS.streams()), "a stream is still counted");
  }

  private static CompletionStage<Response> answer(Exchange exchange) {
    if (Target.parse(exchange.target()).segments().contains("stream")) {
      return CompletableFuture.completedStage(
          Response.stream(
              "text/plain",
              out -> {
                out.write(new byte[5_000]);
                out.end();
              }));
    }
    return exchange
        .readBody()
        .thenApply(body -> JsonResponses.ok(JsonResponses.object().put("size", body.length)));
  }

  private static String output(EmbeddedChannel channel) {
    StringBuilder output = new StringBuilder();
    for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
      output.append(next.toString(StandardCharsets.ISO_8859_1));
      next.release();
    }
    return output.toString();
  }

  private static void check(boolean holds, String otherwise) {
    if (!holds) {
      throw new AssertionError(otherwise);
    }
  }
}
