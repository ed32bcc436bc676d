package dev.mesh.http.values;

import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.protocols.Bytes;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.TypeFields;
import dev.mesh.wire.TypeNotes;

/** Translates an answer for a caller that has asked for {@link TypeFields}. */
public final class TypedAnswers {
  private TypedAnswers() {}

  /** Leaves raw bytes, and an answer that comes in pieces, as they are stored. */
  public static Response withFields(Response answer) {
    Bytes body = answer.body();
    if (JsonResponses.TYPE.equals(answer.headers().get("Content-Type"))
        && TypeNotes.mayBeIn(body)) {
      body =
          TypeFields.split(Json.readTree(body.toArray()))
              .map(it -> Bytes.wrap(JsonFields.compact(it)))
              .orElse(body);
    }
    return new Response(answer.status(), answer.headers(), body, answer.producer())
        .withHeader(TypeFields.HEADER, TypeFields.FIELDS);
  }
}
