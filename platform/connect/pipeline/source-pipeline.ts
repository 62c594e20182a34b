// Converts the records of a source connector to messages for the producer.
import type { ProducerRecord } from "@blumfeld/client";
import type { ConverterContext, SchemaAndValue } from "../api/conversion.ts";
import type { SourceRecord } from "../api/record.ts";
import { type Converted, type SourcePipeline, StageError } from "./pipeline.ts";
import {
  type ConverterStep,
  closeConverters,
  type PipelineOptions,
  type RecordConverters,
  recordConverters,
} from "./record-converters.ts";
import { TopicContexts } from "./topic-contexts.ts";
import { applyTransforms, type TransformStep, transformSteps } from "./transform-chain.ts";

/** Creates the pipeline of a source connector. Throws SettingsRefused or an UnknownPluginError if the configuration is wrong. */
export function createSourcePipeline(options: PipelineOptions): SourcePipeline {
  return new RunningSourcePipeline(recordConverters(options), transformSteps(options.config, options.plugins));
}

class RunningSourcePipeline implements SourcePipeline {
  readonly #converters: RecordConverters;
  readonly #transforms: readonly TransformStep[];
  readonly #contexts = new TopicContexts();
  readonly #mustPrepare: boolean;

  constructor(converters: RecordConverters, transforms: readonly TransformStep[]) {
    this.#converters = converters;
    this.#transforms = transforms;
    this.#mustPrepare = [converters.key, converters.value].some(
      ({ converter }) => converter.prepareWrite !== undefined,
    );
  }

  toKafka(record: SourceRecord): Converted<ProducerRecord> {
    const transformed = this.#transforms.length === 0 ? record : applyTransforms(this.#transforms, record);
    if (transformed === null) return null;
    const context = this.#contexts.of(transformed.topic);
    const waiting = this.#mustPrepare ? this.#prepare(transformed, context) : null;
    return waiting === null
      ? writeRecord(this.#converters, transformed, context)
      : waiting.then(() => writeRecord(this.#converters, transformed, context));
  }

  topicOf(record: SourceRecord): string | null {
    return applyTransforms(this.#transforms, record)?.topic ?? null;
  }

  /** Fetches what the converters need for this record, such as a schema's id. Null if nothing is missing. */
  #prepare(record: SourceRecord, context: ConverterContext): Promise<void> | null {
    const { key, value } = this.#converters;
    const forKey = prepareWrite(key, { schema: record.keySchema, value: record.key }, context);
    const forValue = prepareWrite(value, { schema: record.valueSchema, value: record.value }, context);
    if (forKey === null) return forValue;
    return forValue === null ? forKey : Promise.all([forKey, forValue]).then(() => {});
  }

  close(): Promise<void> {
    return closeConverters(this.#converters);
  }
}

/** Converts the record to the form that the producer takes. Throws a StageError if a converter refuses it. */
export function writeRecord(
  converters: RecordConverters,
  record: SourceRecord,
  context: ConverterContext,
): ProducerRecord {
  const { headers, partition, timestamp, topic } = record;
  // Convert the headers first, as Kafka Connect's Java worker does. Then both workers report the same stage if a record has several faults.
  const written = headers.map(({ name, schema, value }): readonly [string, Uint8Array | string | null] => [
    name,
    fromData(converters.header, { schema, value }, { topic, header: name }),
  ]);
  const key = fromData(converters.key, { schema: record.keySchema, value: record.key }, context);
  const value = fromData(converters.value, { schema: record.valueSchema, value: record.value }, context);
  return {
    topic,
    key,
    value,
    ...(written.length === 0 ? {} : { headers: written }),
    ...(partition === null ? {} : { partition }),
    ...(timestamp === null ? {} : { timestamp }),
  };
}

function fromData(step: ConverterStep, data: SchemaAndValue, context: ConverterContext): Uint8Array | string | null {
  try {
    return step.converter.fromData(data, context);
  } catch (error) {
    throw new StageError(step.stage, step.className, error);
  }
}

function prepareWrite(step: ConverterStep, data: SchemaAndValue, context: ConverterContext): Promise<void> | null {
  try {
    const waiting = step.converter.prepareWrite?.(data, context) ?? null;
    if (waiting === null) return null;
    return waiting.catch((error: unknown) => {
      throw new StageError(step.stage, step.className, error);
    });
  } catch (error) {
    throw new StageError(step.stage, step.className, error);
  }
}
