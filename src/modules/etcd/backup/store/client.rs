//! The client of a store: one bucket, and the keys of the environment.

use std::path::Path as File;
use std::sync::Arc;
use std::time::Duration;

use futures_util::TryStreamExt as _;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey, AwsCredential};
use object_store::path::Path;
use object_store::{
    BackoffConfig, ClientConfigKey, MultipartUpload, ObjectMeta, ObjectStore as _, ObjectStoreExt as _, RetryConfig,
    StaticCredentialProvider,
};
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

use crate::etcd::release::hex;

use super::{Address, ENDPOINTS, Environment};

/// The size of the parts in which files are sent and read. A store takes at most 10,000 parts for a file, which are 160 GB.
const PART: usize = 16 << 20;
/// How long one request may take: a part at 140 kB/s.
const REQUEST: &str = "120 seconds";
/// How long the parts of a failed upload may take to be removed. The store may be gone.
const CLEANUP: Duration = Duration::from_secs(10);

/// How long requests are repeated while the store does not answer, or reports an error of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Patience {
    /// A few seconds: nothing was done yet, and the store's URL may be wrong.
    Short,
    /// A minute: the store may restart while a backup is sent.
    Long,
}

/// A bucket.
pub(super) struct Client {
    bucket: AmazonS3,
    address: Address,
    /// The store's URL, for messages.
    endpoint: String,
    secrets: Vec<String>,
}

/// The size and SHA-256 of an object that was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Content {
    pub(super) size: u64,
    /// In hex.
    pub(super) sha256: String,
}

impl Client {
    /// Returns the client of the bucket. It uses the keys of the environment and never asks another place for some, such as a cloud's metadata address.
    ///
    /// # Errors
    /// What is wrong with the settings.
    pub(super) fn new(address: &Address, environment: &Environment, patience: Patience) -> Result<Self, String> {
        let timeout = AmazonS3ConfigKey::Client(ClientConfigKey::Timeout);
        let mut builder = AmazonS3Builder::new().with_config(timeout, REQUEST);
        for (name, value) in &environment.0 {
            // Other programs have variables with this prefix, too.
            if let Ok(key) = name.to_ascii_lowercase().parse::<AmazonS3ConfigKey>() {
                builder = builder.with_config(key, value);
            }
        }
        let value = |key| builder.get_config_value(&key).unwrap_or_default();
        let key_id = value(AmazonS3ConfigKey::AccessKeyId);
        let secret_key = value(AmazonS3ConfigKey::SecretAccessKey);
        let token = Some(value(AmazonS3ConfigKey::Token)).filter(|token| !token.is_empty());
        let secrets = [key_id.clone(), secret_key.clone()].into_iter().chain(token.clone());
        let logins = environment.0.iter().filter_map(|(_, value)| Some(value.split_once("://")?.1.rsplit_once('@')?.0));
        let secrets: Vec<String> = secrets.chain(logins.map(ToOwned::to_owned)).collect();
        let seconds = Duration::from_secs;
        let (retry_timeout, max_backoff) = match patience {
            Patience::Short => (seconds(5), seconds(1)),
            Patience::Long => (seconds(60), seconds(5)),
        };
        let backoff = BackoffConfig { init_backoff: Duration::from_millis(200), max_backoff, base: 2. };
        // Given here, the keys are the only ones: without any, the client would ask the cloud's metadata address.
        let keys = StaticCredentialProvider::new(AwsCredential { key_id, secret_key, token });
        let builder = builder
            .with_bucket_name(&address.bucket)
            .with_credentials(Arc::new(keys))
            .with_retry(RetryConfig { backoff, max_retries: usize::MAX, retry_timeout });
        let endpoint = ENDPOINTS.into_iter().find_map(|name| environment.get(name)).unwrap_or("Amazon S3");
        let endpoint = without(&secrets, endpoint);
        let this = |bucket| Self { bucket, address: address.clone(), endpoint, secrets };
        builder.build().map(this).map_err(|error| error.to_string())
    }

    /// Returns the path of the folder that the URL names.
    pub(super) fn root(&self) -> Result<Path, String> {
        self.at([])
    }

    /// Returns the path of something below the folder that the URL names.
    pub(super) fn at<const N: usize>(&self, parts: [&str; N]) -> Result<Path, String> {
        let prefix = Some(self.address.prefix.as_str()).filter(|prefix| !prefix.is_empty());
        let parts: Vec<&str> = prefix.into_iter().chain(parts).collect();
        Path::parse(parts.join("/")).map_err(|error| error.to_string())
    }

    /// Returns the URL of an object.
    pub(super) fn url(&self, path: &Path) -> String {
        Address { prefix: path.to_string(), ..self.address.clone() }.to_string()
    }

    /// Sends a small object.
    pub(super) async fn put(&self, path: &Path, content: Vec<u8>) -> Result<(), String> {
        self.bucket.put(path, content.into()).await.map(drop).map_err(|error| self.words(path, &error))
    }

    /// Sends a file in parts, of which one is in memory at a time.
    pub(super) async fn send(&self, file: &File, path: &Path) -> Result<(), String> {
        let unreadable = |error: std::io::Error| format!("{}: {error}", file.display());
        let from = tokio::fs::File::open(file).await.map_err(unreadable)?;
        let begun = self.bucket.put_multipart(path).await;
        let mut upload = begun.map_err(|error| self.words(path, &error))?;
        let sent = self.send_parts(from, path, &mut *upload).await;
        if sent.is_err() {
            // The error that is reported is the first one.
            let _ = tokio::time::timeout(CLEANUP, upload.abort()).await;
        }
        sent
    }

    async fn send_parts(
        &self,
        mut from: impl AsyncRead + Unpin,
        path: &Path,
        upload: &mut dyn MultipartUpload,
    ) -> Result<(), String> {
        loop {
            let mut part = Vec::with_capacity(PART);
            let read = (&mut from).take(PART as u64).read_to_end(&mut part).await;
            if read.map_err(|error| error.to_string())? == 0 {
                break;
            }
            upload.put_part(part.into()).await.map_err(|error| self.words(path, &error))?;
        }
        upload.complete().await.map(drop).map_err(|error| self.words(path, &error))
    }

    /// Reads an object in parts into `to`.
    pub(super) async fn read(&self, path: &Path, mut to: impl AsyncWrite + Unpin) -> Result<Content, String> {
        let size = self.bucket.head(path).await.map_err(|error| self.words(path, &error))?.size;
        let mut sum = Sha256::new();
        for start in (0..size).step_by(PART) {
            let range = start..size.min(start + PART as u64);
            let part = self.bucket.get_range(path, range).await.map_err(|error| self.words(path, &error))?;
            sum.update(&part);
            to.write_all(&part).await.map_err(|error| format!("cannot write what was read: {error}"))?;
        }
        to.flush().await.map_err(|error| format!("cannot write what was read: {error}"))?;
        Ok(Content { size, sha256: hex(&sum.finalize()) })
    }

    /// Returns the objects directly in a folder.
    pub(super) async fn files(&self, folder: &Path) -> Result<Vec<ObjectMeta>, String> {
        let listed = self.bucket.list_with_delimiter(Some(folder)).await;
        listed.map(|listed| listed.objects).map_err(|error| self.words(folder, &error))
    }

    /// Returns all objects in a folder and in those below it.
    pub(super) async fn list(&self, folder: &Path) -> Result<Vec<ObjectMeta>, String> {
        self.bucket.list(Some(folder)).try_collect().await.map_err(|error| self.words(folder, &error))
    }

    /// Removes an object.
    pub(super) async fn remove(&self, path: &Path) -> Result<(), String> {
        self.bucket.delete(path).await.map_err(|error| self.words(path, &error))
    }

    /// Describes an error for the operator, without any key.
    fn words(&self, path: &Path, error: &object_store::Error) -> String {
        format!("{} at {}: {}", self.url(path), self.endpoint, without(&self.secrets, &cause(error)))
    }
}

/// Returns the cause of an error: the code and message of a store's answer, which is XML, or why there was none.
fn cause(error: &object_store::Error) -> String {
    if matches!(error, object_store::Error::NotFound { .. }) {
        return "not found".to_owned();
    }
    let text = error.to_string();
    if let Some(answer) = answer(&text) {
        return answer;
    }
    let causes = std::iter::successors(Some(error as &dyn std::error::Error), |error| error.source());
    let text = causes.last().map_or(text, ToString::to_string);
    // An answer of something else than a store may be a whole page.
    text.lines().next().unwrap_or_default().to_owned()
}

fn answer(text: &str) -> Option<String> {
    let tag = |name: &str| Some(text.split_once(&format!("<{name}>"))?.1.split_once("</")?.0);
    let code = tag("Code")?;
    Some(tag("Message").map_or_else(|| code.to_owned(), |message| format!("{code}: {message}")))
}

fn without(secrets: &[String], text: &str) -> String {
    secrets
        .iter()
        .filter(|secret| !secret.is_empty())
        .fold(text.to_owned(), |text, secret| text.replace(secret, "****"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_shown_by_its_code_and_message_without_keys() {
        let text = "Error performing GET http://127.0.0.1:1/b: 403 Forbidden: <?xml version=\"1.0\"?>\n<Error>\
            <Code>InvalidAccessKeyId</Code><Message>no key AKIA1</Message><AWSAccessKeyId>AKIA1</AWSAccessKeyId></Error>";
        assert_eq!(
            without(&["AKIA1".to_owned(), String::new()], &answer(text).unwrap()),
            "InvalidAccessKeyId: no key ****"
        );
        assert_eq!(answer("connection refused"), None);
    }
}
