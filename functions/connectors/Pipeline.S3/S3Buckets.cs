using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.S3;

/// <summary>Makes the store of a connection that names a bucket. The AWS libraries load when it is first used.</summary>
internal sealed class S3Buckets : IBuckets
{
    private const string DefaultRegion = "us-east-1";

    public IObjectStore Open(IConfigurationSection settings, string shown)
    {
        // The SDK's own search for credentials is not used: whoever may query would get the rights of the machine.
        AWSCredentials credentials = (Read("accessKeyId"), Read("secretAccessKey"), Read("sessionToken")) switch
        {
            (null, null, null) => new AnonymousAWSCredentials(),
            ({ } id, { } secret, null) => new BasicAWSCredentials(id, secret),
            ({ } id, { } secret, { } token) => new SessionAWSCredentials(id, secret, token),
            _ => throw new StorageException($"Set both {shown}__accessKeyId and {shown}__secretAccessKey, or neither for a public bucket."),
        };
        var config = new AmazonS3Config
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            IgnoreConfiguredEndpointUrls = true,
            MaxErrorRetry = 2,
            // Other stores lack the newer checksums, and an object's checksum is not that of a range.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (Read("serviceUrl") is { } url)
        {
            if (!Uri.TryCreate(url, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
                throw new StorageException($"{shown}__serviceUrl must be a URL such as https://s3.example.org.");
            (config.ServiceURL, config.ForcePathStyle, config.AuthenticationRegion) = (url, true, Read("region") ?? DefaultRegion);
        }
        else
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(
                Read("region") ?? throw new StorageException($"Set {shown}__region, or {shown}__serviceUrl for a compatible store."));
        }

        if (!bool.TryParse(Read("requesterPays") ?? "false", out var requesterPays))
            throw new StorageException($"{shown}__requesterPays must be true or false.");
        return new S3ObjectStore(new AmazonS3Client(credentials, config), shown) { Payer = requesterPays ? RequestPayer.Requester : null };

        string? Read(string key) => KeyVaultReference.Error($"{shown}__{key}", settings[key]) is { } error
            ? throw new StorageException(error) : settings[key]?.Trim() is { Length: > 0 } value ? value : null;
    }
}
