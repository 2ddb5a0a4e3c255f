// Public types that version 1.0 had in this assembly and that are now in Pipeline.Embedded.Host.
using System.Runtime.CompilerServices;

[assembly: TypeForwardedTo(typeof(Pipeline.Embedded.Hosting.EmbeddedHost))]
[assembly: TypeForwardedTo(typeof(Pipeline.Embedded.Hosting.EmbeddedHostException))]
[assembly: TypeForwardedTo(typeof(Pipeline.Embedded.Hosting.EmbeddedHostOptions))]
[assembly: TypeForwardedTo(typeof(Pipeline.Embedded.Hosting.FunctionInfo))]
[assembly: TypeForwardedTo(typeof(Pipeline.Embedded.Hosting.TriggerKind))]
