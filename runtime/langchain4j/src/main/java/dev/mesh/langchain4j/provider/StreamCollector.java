package dev.mesh.langchain4j.provider;

import dev.langchain4j.exception.UnsupportedFeatureException;
import dev.langchain4j.model.chat.ChatRequestOptions;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.chat.response.PartialResponse;
import dev.langchain4j.model.chat.response.PartialResponseContext;
import dev.langchain4j.model.chat.response.StreamingChatResponseHandler;
import dev.langchain4j.model.chat.response.StreamingHandle;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/** Receives one try of a streaming call, on any thread. */
public final class StreamCollector implements StreamingChatResponseHandler {
  /** A chunk has at most 64 KiB, and a char takes at most three bytes. */
  private static final int MAX_CHUNK_CHARS = 16_000;

  private final CompletableFuture<ChatResponse> end = new CompletableFuture<>();
  private final Consumer<String> readers;
  private volatile Optional<StreamingHandle> handle = Optional.empty();

  private StreamCollector(Consumer<String> readers) {
    this.readers = readers;
  }

  /** Streams a response to its readers, and returns it whole. */
  public static ChatResponse collect(
      StreamingChatModel model,
      ChatRequest request,
      ChatRequestOptions options,
      Consumer<String> readers)
      throws InterruptedException, ExecutionException {
    StreamCollector collector = new StreamCollector(readers);
    try {
      model.chat(request, options, collector);
      return collector.end.get();
    } finally {
      collector.close();
    }
  }

  public static void emitInParts(String text, Consumer<String> emitter) {
    for (int from = 0; from < text.length(); from += MAX_CHUNK_CHARS) {
      emitter.accept(text.substring(from, Math.min(text.length(), from + MAX_CHUNK_CHARS)));
    }
  }

  @Override
  public void onPartialResponse(PartialResponse part, PartialResponseContext context) {
    handle = Optional.of(context.streamingHandle());
    onPartialResponse(part.text());
  }

  @Override
  public void onPartialResponse(String text) {
    try {
      if (!end.isDone()) {
        readers.accept(text);
      }
    } catch (RuntimeException | Error e) {
      onError(e);
    }
  }

  @Override
  public void onCompleteResponse(ChatResponse response) {
    if (response.finishReason() == null) {
      onError(new IOException("the stream has ended without a finish reason"));
    } else {
      end.complete(response);
    }
  }

  @Override
  public void onError(Throwable error) {
    end.completeExceptionally(error);
  }

  /** Aborts a stream that still runs, as far as its provider can. */
  private void close() {
    try {
      if (end.cancel(false)) {
        handle.ifPresent(StreamingHandle::cancel);
      }
    } catch (UnsupportedFeatureException cannotAbort) {
      // The stream runs to its end, and nobody reads it.
    }
  }
}
