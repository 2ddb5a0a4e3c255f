using Confluent.Kafka;
using Microsoft.Extensions.Logging;

namespace Pipeline.Streams.Kafka;

/// <summary>Creates the clients of one cluster, and turns their errors into messages without secrets.</summary>
internal sealed class KafkaClients(KafkaSettings settings, SecretScrubber scrubber, ILogger logger)
{
    // A request only times out. The cause, such as a wrong password, is reported beside it.
    private volatile string? _cause;

    /// <summary>Loads librdkafka, and returns its version.</summary>
    /// <exception cref="DllNotFoundException">It cannot be loaded.</exception>
    public static string LibraryVersion() => Library.VersionString;

    /// <summary>Creates a consumer.</summary>
    /// <param name="onError">Called for errors of the client as a whole, while it is polled.</param>
    /// <exception cref="EventHubException">The settings are not valid, or librdkafka cannot be loaded.</exception>
    public IConsumer<byte[]?, byte[]?> Consumer(Action<Error>? onError = null) => Build(() =>
        new ConsumerBuilder<byte[]?, byte[]?>(settings.Consumer)
            .SetLogHandler((_, line) => Log(line))
            .SetErrorHandler((_, error) =>
            {
                Note(error);
                onError?.Invoke(error);
            })
            .Build());

    /// <summary>Creates a producer.</summary>
    /// <exception cref="EventHubException">The settings are not valid, or librdkafka cannot be loaded.</exception>
    public IProducer<byte[]?, byte[]?> Producer() => Build(() =>
        new ProducerBuilder<byte[]?, byte[]?>(settings.Producer)
            .SetLogHandler((_, line) => Log(line))
            .SetErrorHandler((_, error) => Note(error))
            .Build());

    /// <summary>Whether an error is one of the connection, and not of a topic.</summary>
    public static bool IsUnreachable(Error error) => error.Code is ErrorCode.Local_Transport or ErrorCode.Local_TimedOut
        or ErrorCode.Local_AllBrokersDown or ErrorCode.Local_Authentication or ErrorCode.Local_Ssl or ErrorCode.Local_Resolve
        // The client also says this of a partition whose leader it cannot reach.
        or ErrorCode.Local_MsgTimedOut or ErrorCode.Local_UnknownPartition;

    /// <summary>The exception for an error with a topic.</summary>
    public EventHubException Failure(string topic, Error error)
    {
        var name = new KafkaTopic(settings.Name, topic);
        return new EventHubException(scrubber.Scrub(error.Code switch
        {
            _ when IsUnreachable(error) =>
                $"The Kafka cluster '{settings.Name}' cannot be reached: {(_cause ?? error.Reason).TrimEnd('.')}. "
                + $"Check the brokers and the settings {KafkaSettings.Section}__{settings.Name}__*.",
            ErrorCode.UnknownTopicOrPart or ErrorCode.Local_UnknownTopic => $"The {name} does not exist. Create it, or correct its name.",
            ErrorCode.TopicAuthorizationFailed => $"Access to the {name} is denied. Grant it to the connection's user.",
            _ => $"The {name} failed: {error.Reason.TrimEnd('.')}.",
        }))
        { IsTooLarge = error.Code is ErrorCode.MsgSizeTooLarge or ErrorCode.RecordListTooLarge };
    }

    private T Build<T>(Func<T> build)
    {
        try
        {
            return build();
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or KafkaException)
        {
            throw new EventHubException(
                $"The settings {KafkaSettings.Section}__{settings.Name}__* are not valid: {scrubber.Scrub(e.Message)}");
        }
        catch (DllNotFoundException e)
        {
            throw new EventHubException($"The Kafka client library, librdkafka, cannot be loaded on this platform: {e.Message}", e);
        }
    }

    private void Note(Error error)
    {
        if (error.Code != ErrorCode.Local_AllBrokersDown)
            _cause = error.Reason;
    }

    private void Log(LogMessage line)
    {
        if (logger.IsEnabled(LogLevel.Debug))
            logger.LogDebug("Kafka connection '{Connection}': {Message}", settings.Name, scrubber.Scrub(line.Message));
    }
}
