package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DatabindContext;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.DateSerializer;
import java.io.IOException;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.Date;

/**
 * The Jackson module for a {@code Timestamp} with parts of a millisecond, as most databases return
 * it. If the value's {@link Trailer} says so, such a time travels as the text of its instant.
 */
public final class FineTimestamps extends SimpleModule {
  private static final long serialVersionUID = 1L;

  /** The note holds for the whole value, so its slot is no name of a field. */
  public static final String SLOT = "(timestamps)";

  public static final String NOTE = "nanos";

  public FineTimestamps() {
    super(FineTimestamps.class.getName());
    setSerializerModifier(new Writers());
    setDeserializerModifier(new Readers());
  }

  public static boolean isFine(Timestamp time) {
    return time.getNanos() % 1_000_000 != 0;
  }

  private static boolean isNoted(DatabindContext context) {
    return context.getAttribute(Trailer.class) instanceof Trailer it
        && it.classes().containsKey(SLOT);
  }

  private static final class Writers extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription bean, JsonSerializer<?> writer) {
      return bean.getBeanClass() == Timestamp.class && writer.getClass() == DateSerializer.class
          ? new Writer()
          : writer;
    }
  }

  private static final class Writer extends DateSerializer {
    private static final long serialVersionUID = 1L;

    @Override
    public void serialize(Date time, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      if (time instanceof Timestamp it && isFine(it) && isNoted(provider)) {
        out.writeString(it.toInstant().toString());
      } else {
        super.serialize(time, out, provider);
      }
    }
  }

  private static final class Readers extends BeanDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> reader) {
      return bean.getBeanClass() == Timestamp.class ? new Reader(reader) : reader;
    }
  }

  private static final class Reader extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    Reader(JsonDeserializer<?> reader) {
      super(reader);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> reader) {
      return new Reader(reader);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
      return isNoted(context) && in.hasToken(JsonToken.VALUE_STRING)
          ? Timestamp.from(Instant.parse(in.getText()))
          : super.deserialize(in, context);
    }
  }
}
