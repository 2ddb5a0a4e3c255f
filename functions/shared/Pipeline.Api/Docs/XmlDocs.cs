using System.Reflection;
using System.Text;
using System.Xml.Linq;

namespace Pipeline.Api;

/// <summary>What the comments in the code say about functions, types and their fields: the compiler puts them into a file beside each
/// assembly. Where such a file was left out, nothing is said.</summary>
internal sealed class XmlDocs
{
    private readonly Dictionary<Assembly, Dictionary<string, XElement>> _members = [];

    /// <summary>What a function does.</summary>
    public string? Of(MethodInfo method)
    {
        var name = $"M:{method.DeclaringType!.FullName}.{method.Name}(";
        var member = Members(method.DeclaringType).FirstOrDefault(m => m.Key.StartsWith(name, StringComparison.Ordinal)).Value;
        return Text(member?.Element("summary"));
    }

    /// <summary>What a type is.</summary>
    public string? Of(Type type) => Members(type).TryGetValue($"T:{Name(type)}", out var member) ? Text(member.Element("summary")) : null;

    /// <summary>What a property means: it, or the parameter of the record.</summary>
    public string? Of(MemberInfo property)
    {
        var (type, members) = (Name(property.DeclaringType!), Members(property.DeclaringType!));
        if (members.TryGetValue($"P:{type}.{property.Name}", out var own) && Text(own.Element("summary")) is { } text)
            return text;
        return members.TryGetValue($"T:{type}", out var record)
            ? Text(record.Elements("param").FirstOrDefault(p => (string?)p.Attribute("name") == property.Name)) : null;
    }

    private Dictionary<string, XElement> Members(Type type)
    {
        if (_members.TryGetValue(type.Assembly, out var members))
            return members;
        var file = Path.Combine(AppContext.BaseDirectory, $"{type.Assembly.GetName().Name}.xml");
        var elements = File.Exists(file) ? XDocument.Load(file).Descendants("member") : [];
        return _members[type.Assembly] = elements.DistinctBy(Key).ToDictionary(Key);

        static string Key(XElement member) => (string)member.Attribute("name")!;
    }

    private static string Name(Type type) => (type.IsGenericType ? type.GetGenericTypeDefinition() : type).FullName!.Replace('+', '.');

    private static string? Text(XElement? element)
    {
        if (element is null)
            return null;
        var text = new StringBuilder();
        foreach (var node in element.DescendantNodes())
        {
            if (node is XText part)
                text.Append(part.Value);
            else if (node is XElement { IsEmpty: true } reference)
                text.Append(((string?)reference.Attribute("cref") ?? (string?)reference.Attribute("langword") ?? (string?)reference.Attribute("name") ?? "").Split('(')[0].Split('.', ':')[^1]);
        }
        return string.Join(' ', text.ToString().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
    }
}
