package dev.mesh.http.wire;

import dev.mesh.http.api.Problem;
import dev.mesh.protocols.Bytes;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads a body into one array for which the route has found room. Used only on the event loop. */
final class LargeBody implements Exchange.BodyReader {
  private final Exchange exchange;
  private final Problem tooLarge;
  private final CompletableFuture<Bytes> bytes;
  private final ByteBuffer buffer;

  private LargeBody(
      Exchange exchange, ByteBuffer buffer, Problem tooLarge, CompletableFuture<Bytes> bytes) {
    this.exchange = exchange;
    this.buffer = buffer;
    this.tooLarge = tooLarge;
    this.bytes = bytes;
  }

  /** Begins to read. The stage also ends if the connection does. Any thread. */
  static CompletionStage<Bytes> read(
      Exchange exchange, Connection connection, int maxBytes, Problem tooLarge) {
    Problem late = new Problem(408, "timeout", "the body did not arrive in time; send it again");
    if (exchange.ended().toCompletableFuture().isDone()) {
      return CompletableFuture.failedStage(late);
    }
    CompletableFuture<Bytes> bytes = new CompletableFuture<>();
    LargeBody body = new LargeBody(exchange, ByteBuffer.allocate(maxBytes), tooLarge, bytes);
    exchange.ended().thenRun(() -> bytes.completeExceptionally(late));
    connection.run(() -> {
      if (!exchange.hasResponse()) {
        connection.after(
            connection.service.limits().bodyTimeout(), () -> exchange.failAndClose(late));
        exchange.readBody(body);
      }
    });
    return bytes;
  }

  @Override
  public void onPiece(byte[] piece) {
    if (piece.length > buffer.remaining()) {
      exchange.failAndClose(tooLarge);
    } else {
      buffer.put(piece);
    }
  }

  @Override
  public void onEnd() {
    exchange.awaitResponse();
    bytes.complete(Bytes.wrap(buffer.array(), buffer.arrayOffset(), buffer.position()));
  }
}
