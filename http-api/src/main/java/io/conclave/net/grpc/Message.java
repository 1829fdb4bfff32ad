package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.collection.LazyList;
import io.conclave.net.grpc.MessageType.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A protobuf message of a {@link MessageType}, with fields accessed by name. It is mutable while
 * one thread builds it. Unset fields read as 0, false or empty. A field name that the type does not
 * have is a bug, and throws.
 */
public final class Message {
  private final MessageType type;

  /**
   * The value of each field: a Long, Bytes or Message, or a list of them; null if it is not set.
   */
  private final Object[] values;

  /** The encoded size, cached by {@link Protobuf}; -1 until it is computed. */
  long encodedBytes = -1;

  private boolean lazy;

  /** The encoding cached by {@link #encode}, or null. */
  Bytes encoded;

  Message(MessageType type) {
    this.type = type;
    this.values = new Object[type.fields().size()];
  }

  public static Message of(String type) {
    return new Message(EtcdApi.type(type));
  }

  public MessageType type() {
    return type;
  }

  /**
   * Whether it contains a {@link LazyList}. Its size is then unlimited, and measuring or encoding
   * it must not happen on an event loop: see {@link LongResponses}.
   */
  public boolean isLazy() {
    return lazy;
  }

  /** Returns the length of its binary form. The message must not change any more. */
  public long encodedBytes() {
    return Protobuf.size(this);
  }

  /**
   * Caches the encoding, for a message that is sent to many clients. The message must not change
   * any more.
   */
  public void encode() {
    encoded = Protobuf.encode(this);
  }

  public Message set(String name, long number) {
    return put(name, number);
  }

  public Message set(String name, boolean flag) {
    return put(name, flag ? 1L : 0L);
  }

  public Message set(String name, Bytes bytes) {
    return put(name, bytes);
  }

  public Message set(String name, String text) {
    return put(name, Bytes.utf8(text));
  }

  public Message set(String name, Message message) {
    lazy |= message.lazy;
    return put(name, message);
  }

  public Message set(String name, Optional<Message> message) {
    message.ifPresent(given -> set(name, given));
    return this;
  }

  public Message setAll(String name, List<Message> messages) {
    lazy |= messages instanceof LazyList || messages.stream().anyMatch(Message::isLazy);
    return put(name, messages);
  }

  public Message setAllBytes(String name, List<Bytes> all) {
    lazy |= all instanceof LazyList;
    return put(name, all);
  }

  public Message setTexts(String name, List<String> texts) {
    return put(name, texts.stream().map(Bytes::utf8).toList());
  }

  private Message put(String name, Object value) {
    values[type.required(name).slot()] = value;
    return this;
  }

  /** Stores a parsed value: appends it to a repeated field, or replaces the value of any other. */
  void read(Field field, Object value) {
    if (field.inOneof()) {
      type.fields().stream().filter(Field::inOneof).forEach(this::clear);
    }
    if (!field.repeated()) {
      values[field.slot()] = value;
      return;
    }
    if (values[field.slot()] == null) {
      values[field.slot()] = new ArrayList<>();
    }
    @SuppressWarnings("unchecked") // only what was put there above
    List<Object> list = (List<Object>) values[field.slot()];
    list.add(value);
  }

  void clear(Field field) {
    values[field.slot()] = null;
  }

  Object valueOrNull(Field field) {
    return values[field.slot()];
  }

  private Object valueOrNull(String name) {
    return values[type.required(name).slot()];
  }

  public long number(String name) {
    return valueOrNull(name) instanceof Long number ? number : 0;
  }

  @SuppressWarnings("unchecked") // the type of the field decides what is in its list
  public List<Long> numbers(String name) {
    return valueOrNull(name) instanceof List<?> list ? (List<Long>) list : List.of();
  }

  public boolean flag(String name) {
    return number(name) != 0;
  }

  public Bytes bytes(String name) {
    return valueOrNull(name) instanceof Bytes bytes ? bytes : Bytes.EMPTY;
  }

  public Optional<Message> message(String name) {
    return Optional.ofNullable((Message) valueOrNull(name));
  }

  @SuppressWarnings("unchecked") // the type of the field decides what is in its list
  public List<Message> messages(String name) {
    return valueOrNull(name) instanceof List<?> list ? (List<Message>) list : List.of();
  }

  public List<String> texts(String name) {
    return valueOrNull(name) instanceof List<?> list
        ? list.stream().map(text -> ((Bytes) text).utf8()).toList()
        : List.of();
  }
}
