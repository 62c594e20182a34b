package oracle;

import static org.apache.flink.table.annotation.ArgumentTrait.*;

import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.table.annotation.*;
import org.apache.flink.table.functions.*;
import org.apache.flink.types.Row;

/** The functions that cases create with CREATE FUNCTION. platform/sql/plan/test-support has each of them in TypeScript. */
public final class Functions {
  /** The sum of price times count. */
  public static final class Turnover extends AggregateFunction<Long, Turnover.Sum> {
    public static final class Sum {
      public long value;
    }

    @Override
    public Sum createAccumulator() {
      return new Sum();
    }

    public void accumulate(Sum sum, Integer price, Integer count) {
      sum.value += (long) price * count;
    }

    public void retract(Sum sum, Integer price, Integer count) {
      sum.value -= (long) price * count;
    }

    @Override
    public Long getValue(Sum sum) {
      return sum.value;
    }
  }

  public static final class Squared extends AsyncScalarFunction {
    public void eval(CompletableFuture<Integer> result, Integer number) {
      result.complete(number * number);
    }
  }

  /** A row for each of the first letters of a word. */
  public static final class Letters extends AsyncTableFunction<String> {
    public void eval(CompletableFuture<Collection<String>> result, String word, Integer count) {
      result.complete(Arrays.asList(word.substring(0, count).split("")));
    }
  }

  /** One row, from no arguments. */
  public static final class Hello extends TableFunction<String> {
    public void eval() {
      collect("hello");
    }
  }

  /** Sends the first column of each row several times. */
  public static final class Echo extends ProcessTableFunction<String> {
    public void eval(@ArgumentHint(ROW_SEMANTIC_TABLE) Row input, Integer times) {
      for (int i = 1; i <= times; i++) collect(input.getField(0) + " " + i);
    }
  }

  public static final class Count {
    public int value;
  }

  /** Adds the second column of the first table and subtracts that of the second. */
  public static final class Balance extends ProcessTableFunction<String> {
    public void eval(@StateHint Count sum, @ArgumentHint(SET_SEMANTIC_TABLE) Row credits, @ArgumentHint(SET_SEMANTIC_TABLE) Row debits) {
      sum.value += credits != null ? credits.<Integer>getFieldAs(1) : -debits.<Integer>getFieldAs(1);
      collect("balance " + sum.value);
    }
  }

  /**
   * Counts rows, and does what their second column says. A timer "quiet" fires 3 s after the last row "move". "ring"
   * sets a timer without a name for the next multiple of 5 s, "hush" clears that one, "stay" clears "quiet", and "off" all.
   */
  public static final class Alarm extends ProcessTableFunction<String> {
    public void eval(Context context, @StateHint Count rows, @ArgumentHint({SET_SEMANTIC_TABLE, OPTIONAL_PARTITION_BY, REQUIRE_ON_TIME}) Row input) {
      TimeContext<Long> clock = context.timeContext(Long.class);
      long next = (clock.time() / 5000 + 1) * 5000;
      rows.value++;
      switch (input.<String>getFieldAs(1)) {
        case "move" -> clock.registerOnTime("quiet", clock.time() + 3000);
        case "ring" -> clock.registerOnTime(next);
        case "hush" -> clock.clearTimer(next);
        case "stay" -> clock.clearTimer("quiet");
        default -> context.clearAllTimers();
      }
      collect("row " + rows.value + " at " + clock.time() + " after " + clock.currentWatermark());
    }

    public void onTimer(OnTimerContext context, Count rows) {
      collect("timer " + context.currentTimer() + " at " + context.timeContext(Long.class).time() + " with " + rows.value);
    }
  }
}
