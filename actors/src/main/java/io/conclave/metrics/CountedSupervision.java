package io.conclave.metrics;

import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Supervises actors, and counts each failure that they survive as a repair. */
public final class CountedSupervision {
  private CountedSupervision() {}

  /** Returns {@code behavior} under a supervisor with this strategy. */
  public static <T> Behavior<T> of(Behavior<T> behavior, SupervisorStrategy strategy) {
    return Behaviors.supervise(Behaviors.intercept(Counter<T>::new, behavior)).onFailure(strategy);
  }

  /** Sees every failure. The signal PreRestart would miss a failed start and a resumed actor. */
  private static final class Counter<T> extends BehaviorInterceptor<T, T> {
    @SuppressWarnings("unchecked") // Like the supervisor, this passes on messages of every class.
    Counter() {
      super((Class<T>) Object.class);
    }

    @Override
    public Behavior<T> aroundStart(TypedActorContext<T> context, PreStartTarget<T> target) {
      return counting(context, () -> target.start(context));
    }

    @Override
    public Behavior<T> aroundReceive(
        TypedActorContext<T> context, T message, ReceiveTarget<T> target) {
      return counting(context, () -> target.apply(context, message));
    }

    @Override
    public Behavior<T> aroundSignal(
        TypedActorContext<T> context, Signal signal, SignalTarget<T> target) {
      return counting(context, () -> target.apply(context, signal));
    }

    private Behavior<T> counting(TypedActorContext<T> context, Supplier<Behavior<T>> step) {
      try {
        return step.get();
      } catch (Throwable failure) {
        String actor = context.asJava().getSelf().path().name();
        Metrics.of(context.asJava().getSystem())
            .repairs
            .add(Repair.RESTARTED_ACTOR, actor + ": " + failure);
        throw failure;
      }
    }
  }
}
